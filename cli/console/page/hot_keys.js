// The hottest partition keys of the volume's DynamoDB tables.
import {byId, make, setText} from './dom.js';
import {model} from './model.js';
import {drawOn} from './redraw.js';

const panel = byId('hot-keys');
const body = panel.lastElementChild;

drawOn(['state'], () => {
  const keys = model.state?.hot_keys ?? [];
  panel.hidden = !keys.length;
  while (body.children.length > keys.length) body.lastChild.remove();
  for (const [rank, {key, table, index, kind, units_per_s: units}] of keys.entries()) {
    const texts = [key, index ? `${table}/${index}` : table, kind, units.toFixed(1)];
    const row = body.children[rank] ?? body.appendChild(make('tr', {}, ...texts.map(() => make('td'))));
    texts.forEach((text, column) => setText(row.children[column], text));
  }
});
