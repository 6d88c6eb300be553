// Draws the page's charts with BokehJS from the data described in figure.py. Text and axes are coloured by style.css.
(function () {
  "use strict";
  const M = Bokeh.Models;
  // BokehJS reads null as 0 and leaves a gap only at NaN.
  const page = JSON.parse(document.getElementById("charts").textContent, (_, value) => value === null ? NaN : value);
  const names = Object.keys(page.charts);
  const dashes = { solid: [], dashed: [6], dotted: [2, 4], dotdash: [2, 4, 6, 4] };
  const seconds = new M.Range1d({ start: 0, end: page.end_s, bounds: "auto" });
  const shades = [["#8e6bd1", 0.15, page.faults], ["#f0c419", 0.22, page.recoveries]].flatMap(
    ([colour, alpha, windows]) => windows.map(([left, right]) => new M.BoxAnnotation({
      left, right, fill_color: colour, fill_alpha: alpha, line_color: colour, line_alpha: 0.7, line_dash: dashes.dashed,
      level: "underlay",
    })));
  const glyphs = {
    bars: (series, place, chart) => {
      const fields = chart.series.map(one => one.name);
      const sum = count => ({ expr: new M.Stack({ fields: fields.slice(0, count) }) });
      return new M.VBar({
        x: { field: "at_s" }, width: chart.bar_width_s, bottom: sum(place), top: sum(place + 1),
        fill_color: series.colour, line_color: null,
      });
    },
    line: series => new M.Line({
      x: { field: "at_s" }, y: { field: series.table ? "value" : series.name }, line_width: 2,
      line_color: series.colour, line_dash: dashes[series.dash],
    }),
    spans: series => new M.HBar({
      y: { field: "lane" }, left: { field: "from_s" }, right: { field: "to_s" }, height: { field: "height" },
      fill_color: series.colour, line_color: null, hatch_pattern: series.hatch, hatch_color: "#ffffff",
      hatch_alpha: 0.35, hatch_scale: 10, hatch_weight: 1.5,
    }),
  };
  function draw(name) {
    const chart = page.charts[name], lanes = chart.scale === "Categorical";
    const renderers = chart.series.map((series, place) => new M.GlyphRenderer({
      name: series.name, glyph: glyphs[chart.glyph](series, place, chart),
      data_source: new M.ColumnDataSource({ data: series.table || chart.table }),
    }));
    const axis = new M[chart.scale + "Axis"]({ axis_label: chart.y_label });
    if (!lanes) axis.formatter = new M.NumeralTickFormatter({ format: chart.number_format });
    if (chart.scale === "Log") axis.major_label_policy = new M.NoOverlap({ min_distance: 1 });
    const tools = ["xbox_zoom", "xpan", "xwheel_zoom", "reset", "save"].map(tool => M.Tool.from_string(tool));
    const hover = new M.HoverTool(chart.table
      ? { tooltips: chart.tips, mode: "vline", renderers: renderers.slice(0, 1) }
      : { tooltips: chart.tips, renderers });
    document.querySelectorAll("#chart-" + name + " button").forEach(button => {
      const renderer = renderers[button.value];
      button.addEventListener("click", () => {
        renderer.visible = !renderer.visible;
        button.setAttribute("aria-pressed", String(renderer.visible));
      });
    });
    return new M.Plot({
      x_range: chart.x ? new M.Range1d({ start: 0, end: chart.x[1] }) : seconds, y_scale: new M[chart.scale + "Scale"](),
      y_range: lanes ? new M.FactorRange({ factors: chart.y }) : new M.Range1d({ start: chart.y[0], end: chart.y[1] }),
      height: chart.height_px, sizing_mode: "stretch_width", min_border_left: 72, min_border_right: 14,
      min_border_top: 4, background_fill_color: null, border_fill_color: null, outline_line_color: null,
      left: [axis], below: [new M.LinearAxis({ axis_label: chart.x ? chart.x[0] : lanes ? "seconds since the start of the run" : "" })],
      center: [
        ...(lanes ? [] : [new M.Grid({ axis, dimension: 1 })]), ...(chart.shaded ? shades : []),
        ...(isNaN(chart.threshold) ? [] : [new M.Span({
          location: chart.threshold, dimension: "width", line_color: "#7b8494", line_dash: dashes.dashed,
        })]),
      ],
      renderers,
      toolbar_location: "above",
      toolbar: new M.Toolbar({
        tools: [...tools, hover], active_drag: tools[0], active_scroll: null, logo: null, autohide: true,
      }),
    });
  }
  // BokehJS can create a document only from JSON, so this one starts empty, with a place for each chart.
  Bokeh.embed.embed_items({ page: { version: Bokeh.version, title: "", roots: [] } }, [{
    docid: "page", root_ids: names, roots: Object.fromEntries(names.map(name => [name, "plot-" + name])),
  }]).then(() => {
    const [made] = Bokeh.documents;
    names.forEach(name => made.add_root(draw(name)));
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
      made.roots().forEach(plot => plot.change.emit());
    });
  });
})();
