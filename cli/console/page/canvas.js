// What both canvases need.
import {colors, fonts} from './theme.js';

const taken = new WeakMap();  // by context: the boxes of its labels

// Fits the canvas to a size in CSS pixels, empties it, and returns its context.
export function prepare(canvas, width, height) {
  const scale = devicePixelRatio || 1;
  const [across, down] = [Math.round(width * scale), Math.round(height * scale)];
  if (canvas.width !== across || canvas.height !== down) {
    canvas.width = across;
    canvas.height = down;
    canvas.style.width = `${width}px`;
    canvas.style.height = `${height}px`;
  }
  const context = canvas.getContext('2d');
  context.setTransform(scale, 0, 0, scale, 0, 0);
  context.clearRect(0, 0, width, height);
  taken.set(context, []);
  return context;
}

export function fill(context, color, x, y, width, height) {
  context.fillStyle = colors[color];
  context.fillRect(x, y, width, height);
}

// Claims a box for a label. Returns false if it overlaps an earlier one.
export function reserve(context, left, top, right, bottom) {
  const boxes = taken.get(context);
  if (boxes.some(box => left < box.right && box.left < right && top < box.bottom && box.top < bottom)) return false;
  boxes.push({left, top, right, bottom});
  return true;
}

// Leaves out a label that would overlap an earlier one. `halo` keeps the text readable above lines.
export function write(context, text, x, y, {color = 'mid', align = 'left', weight = 400, halo = false} = {}) {
  context.font = `${weight} 11px ${fonts.sans}`;
  context.textAlign = align;
  const {width} = context.measureText(text);
  const left = x - width * {left: 0, center: 0.5, right: 1}[align];
  if (!reserve(context, left - 2, y - 9, left + width + 2, y + 2)) return;
  if (halo) {
    context.lineJoin = 'round';
    context.lineWidth = 5;
    context.strokeStyle = colors.back;
    context.strokeText(text, x, y);
  }
  context.fillStyle = colors[color];
  context.fillText(text, x, y);
}

// 1, 2, 5, 10, 20, ... between two numbers.
export function roundSteps(low, high) {
  const steps = [];
  for (let power = Math.floor(Math.log10(low)); power <= Math.log10(high); ++power) {
    steps.push(...[1, 2, 5].map(digit => Number((digit * 10 ** power).toPrecision(1))));
  }
  return steps.filter(step => step >= low && step <= high);
}
