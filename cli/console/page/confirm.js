// The one dialog that asks before a command. Cancel has the focus, so that a stray Enter does nothing.
import {byId, make, setClass, setText} from './dom.js';

const dialog = byId('confirm');

// Resolves to whether the user agreed. Without `yes` the dialog only informs.
export function confirm({title, lines, command = '', yes = null, isHarmless = false}) {
  if (dialog.open) return Promise.resolve(false);
  setText(byId('confirm-title'), title);
  byId('confirm-text').replaceChildren(...lines.filter(Boolean).map(line => make('p', {}, line)));
  setText(byId('confirm-command'), command);
  setText(byId('confirm-action'), yes ?? '');
  byId('confirm-yes').hidden = !yes;
  setClass(byId('confirm-yes'), 'bad', !isHarmless);
  dialog.returnValue = '';
  dialog.showModal();
  return new Promise(resolve => {
    dialog.addEventListener('close', () => resolve(dialog.returnValue === 'yes'), {once: true});
  });
}

dialog.addEventListener('keydown', event => {
  if (event.key.toLowerCase() !== 'y' || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  if (!event.repeat && !byId('confirm-yes').hidden) dialog.close('yes');
});

// A double click is one click. Its second would press whatever the first has put under the pointer: a button of this
// dialog, an item of a menu, or the next row of a list.
for (const type of ['mousedown', 'click']) {
  document.addEventListener(type, event => {
    const button = event.target.closest('button');
    if (event.detail < 2 || !button || button.id === 'tour-next') return;
    event.preventDefault();
    event.stopPropagation();
  }, {capture: true});
}
