// Asks before a command that changes a user's data. Cancel has the focus, so that a stray Enter does nothing.
import {byId, make, setText} from './dom.js';

const dialog = byId('confirm');

// Resolves to whether the user agreed. Without `yes` the dialog only informs.
export function confirm({title, lines, command = '', yes = null}) {
  if (dialog.open) return Promise.resolve(false);
  setText(byId('confirm-title'), title);
  byId('confirm-text').replaceChildren(...lines.filter(Boolean).map(line => make('p', {}, line)));
  setText(byId('confirm-command'), command);
  setText(byId('confirm-action'), yes ?? '');
  byId('confirm-yes').hidden = !yes;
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
