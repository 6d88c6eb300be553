(function () {
  "use strict";
  document.querySelectorAll("input.filter").forEach(function (field) {
    var part = document.getElementById(field.dataset.rows), rows = part.querySelectorAll("tbody tr");
    function chosen(name) { return (part.querySelector("select[name=" + name + "]") || {}).value; }
    function filter() {
      var words = field.value.toLowerCase().split(/\s+/), node = chosen("node"), level = chosen("level");
      rows.forEach(function (row) {
        var text = row.textContent.toLowerCase();
        row.hidden = !words.every(function (word) { return text.includes(word); }) ||
          Boolean(node && !row.dataset.nodes.split(" ").includes(node)) || Number(row.dataset.level) < Number(level);
      });
    }
    part.addEventListener("input", filter);
    part.addEventListener("change", filter);
  });
  var opened = [];
  window.addEventListener("beforeprint", function () {
    opened = Array.from(document.querySelectorAll("details:not([open]):not(#ledger, #timeline, .folded)"));
    opened.forEach(function (part) { part.open = true; });
  });
  window.addEventListener("afterprint", function () {
    opened.forEach(function (part) { part.open = false; });
  });
})();
