"""Finds text that overlaps other text in a page, including the labels and rings on its canvases, and progress bars."""

# From now on, each canvas keeps the labels that were drawn since it was last cleared.
RECORD_LABELS = """(context => {
  if (context.records) return;
  const {arc, fillText, clearRect} = context;
  context.records = true;
  context.clearRect = function (...area) {
    this.canvas.labels = [];
    clearRect.apply(this, area);
  };
  context.arc = function (x, y, radius, ...angles) {
    this.canvas.labels?.push({text: 'a ring', left: x - radius, right: x + radius, top: y - radius,
                              bottom: y + radius});
    arc.call(this, x, y, radius, ...angles);
  };
  context.fillText = function (text, x, y) {
    const ink = this.measureText(text);
    this.canvas.labels?.push({text, left: x - ink.actualBoundingBoxLeft, right: x + ink.actualBoundingBoxRight,
                              top: y - ink.actualBoundingBoxAscent, bottom: y + ink.actualBoundingBoxDescent});
    fillText.call(this, text, x, y);
  };
  import('/redraw.js').then(({changed}) => changed('size', {soon: true}));
})(CanvasRenderingContext2D.prototype)"""

# Each pair of overlapping texts. Menus, dialogs and the command line cover the page on purpose, so their text is only
# compared with their own. The dots of two acknowledgements may coincide.
OVERLAPS = """(() => {
  const LAYERS = '#menu, #tour, #volumes, #command-line, dialog';
  const texts = [];
  const add = (element, source, text, {left, top, right, bottom}) => {
    const layer = element.closest(LAYERS);
    for (let parent = element; parent !== document.body; parent = parent.parentElement) {
      if (getComputedStyle(parent).overflowX === 'visible') continue;
      const clip = parent.getBoundingClientRect();
      [left, top] = [Math.max(left, clip.left), Math.max(top, clip.top)];
      [right, bottom] = [Math.min(right, clip.right), Math.min(bottom, clip.bottom)];
    }
    texts.push({source, text, layer, left, top, right, bottom});
  };
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const {parentElement: element, data} = walker.currentNode;
    if (!data.trim() || !element.checkVisibility() || element.matches('.dot-of-ack')) continue;
    const range = new Range();
    range.selectNode(walker.currentNode);
    for (const {left, top, right, bottom, height} of range.getClientRects()) {
      const ink = {left, right, top: top + height / 8, bottom: bottom - height / 8};  // without the leading
      add(element, range, data, ink);
    }
  }
  for (const bar of document.querySelectorAll('progress:not([hidden])')) {
    const {left, top, right, bottom} = bar.getBoundingClientRect();
    add(bar, bar, 'a progress bar', {left, right, top: top - 4, bottom});  // it must not touch the text above
  }
  for (const canvas of document.querySelectorAll('canvas')) {
    if (!canvas.labels) return [`#${canvas.id} is not drawn yet`];
    const {x, y} = canvas.getBoundingClientRect();
    for (const {text, left, top, right, bottom} of canvas.labels) {
      add(canvas, Symbol(), text, {left: x + left, right: x + right, top: y + top, bottom: y + bottom});
    }
  }
  const overlap = (a, b) => a.layer === b.layer && a.source !== b.source
    && Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1
    && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
  return texts.flatMap((a, index) =>
    texts.slice(0, index).filter(b => overlap(a, b)).map(b => `${b.text} | ${a.text}`));
})()"""
