// A page that is opened as a file may not start a worker from another file, but it may from a string.
// The search is the site's only worker. building.py appends its source.
if (location.protocol === "file:") {
  window.Worker = class extends Worker {
    constructor() {
      super(URL.createObjectURL(new Blob([SEARCH_SOURCE], { type: "text/javascript" })));
    }
  };
}
