// Starts the page. Each part draws itself when what it shows has changed; see redraw.js.
import {connect} from './connection.js';
import {byId} from './dom.js';
import {takeConnection, takeEvent} from './model.js';
import {changed} from './redraw.js';
import './header.js';
import './risk.js';
import './receipt.js';
import './services.js';
import './hot_keys.js';
import './timeline.js';
import './toolbar.js';
import './travel.js';
import './kept.js';
import './keys.js';
import './volumes.js';

const sizes = new ResizeObserver(() => changed('size', {soon: true}));
for (const id of ['lanes', 'zones']) sizes.observe(byId(id));
connect(takeEvent, takeConnection);
