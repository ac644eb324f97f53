// Makes elements. Every text becomes a text node, so no text of the result is ever parsed as HTML.
'use strict';

const byId = id => document.getElementById(id);

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

const html = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);
const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);

// Adds a card with a caption to the element with this id.
function addFigure(id, title, note = '') {
  const caption = html('figcaption', {}, html('b', {}, title), ' ', html('span', {class: 'note'}, note));
  return byId(id).appendChild(html('figure', {}, caption));
}
