// HTML, style and script in one. The script draws what DATA holds as SVG, in the page's own width, so
// that its text can be read on a phone as well. Two colours mean something: green is durable, red is
// a fault.
#include "cli/bench/run_page.h"

namespace hexad::cli {

const char kRunPageHtml[] = R"PAGE(<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Hexad</title>
<style>
:root{--bg:#f6f6f3;--card:#fcfcfa;--ink:#1b1d21;--mid:#62666e;--dim:#9a9ea6;--line:#e2e2dc;--soft:#ecece6;
--ok:#0b7f6b;--okbg:#d9ece6;--bad:#c8401a;--badbg:#faeee7;--focus:#2f6fed;
--sans:Inter,ui-sans-serif,-apple-system,"Segoe UI",Roboto,"Helvetica Neue",Arial,"Liberation Sans",sans-serif;
--mono:ui-monospace,"SF Mono",Menlo,Consolas,"DejaVu Sans Mono",monospace;color-scheme:light}
@media (prefers-color-scheme:dark){:root{--bg:#121417;--card:#181b1f;--ink:#e8e8e4;--mid:#a0a5ad;--dim:#6f757e;
--line:#2a2e34;--soft:#22262b;--ok:#3cc7a8;--okbg:#17372f;--bad:#ff7d52;--badbg:#3a231b;--focus:#7aa5ff;color-scheme:dark}}
*{box-sizing:border-box}
body{margin:0;background:var(--bg);color:var(--ink);font:14px/1.45 var(--sans);font-variant-numeric:tabular-nums}
main{max-width:1180px;margin:0 auto;padding:24px 20px 60px}
h1{font-size:19px;letter-spacing:-.01em;margin:0 0 2px}
code{font:12.5px var(--mono);color:var(--mid);overflow-wrap:anywhere}
#verdict{font-size:16px;font-weight:600;margin:14px 0 16px;padding-left:12px;border-left:3px solid var(--ok)}
#verdict.bad{border-color:var(--bad);color:var(--bad)}
#figures{display:flex;flex-wrap:wrap;gap:8px 28px;margin:0 0 16px}
#figures div{display:flex;flex-direction:column-reverse}
#figures dt{color:var(--mid);font-size:12px}#figures dd{margin:0;font-size:18px;font-weight:600}
#chart{position:relative;background:var(--card);border:1px solid var(--line);border-radius:8px;padding:10px}
svg{display:block;overflow:visible}
svg text{fill:var(--mid);font:12px var(--sans)}
svg .name{fill:var(--ink);font-weight:600}svg .on{fill:var(--card);font-weight:600}svg .beside{fill:var(--bad)}
svg [tabindex]:focus{outline:none;stroke:var(--focus);stroke-width:2.5}
.note{color:var(--mid);font-size:12px;margin:8px 0 0}
#tip{position:absolute;pointer-events:none;background:var(--bg);border:1px solid var(--line);border-radius:6px;
padding:6px 9px;font-size:12.5px;width:max-content;max-width:min(320px,80%);z-index:2}
table{border-collapse:collapse;width:100%;margin-top:20px;font-size:13px}
th,td{text-align:left;padding:5px 8px 5px 0;border-top:1px solid var(--line);vertical-align:top}
th{color:var(--mid);font-weight:400;border:0}
td:first-child,td:nth-child(2){white-space:nowrap}
#tables{overflow-x:auto}
tr.hot td{background:var(--soft)}tr.ok td{color:var(--ok)}tr.bad td{color:var(--bad)}
</style></head><body><main>
<h1 id="title"></h1><code id="command"></code>
<div id="verdict"></div><dl id="figures"></dl>
<div id="chart"><div id="tip" role="status" hidden></div></div>
<p class="note" id="keys"></p>
<table><thead><tr><th>at</th><th>for</th><th>what was done</th><th>what came of it</th></tr></thead>
<tbody id="rows"></tbody></table>
<div id="tables"></div>
</main><script>
const D = /*DATA*/null;
const $ = id => document.getElementById(id);
const el = (name, attributes, text) => { const e = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const k in attributes) e.setAttribute(k, attributes[k]); if (text !== undefined) e.textContent = text; return e; };
const clock = s => Math.floor(s / 60) + ":" + String(Math.floor(s % 60)).padStart(2, "0");
const us = v => v < 1000 ? v + " µs" : v < 1e6 ? +(v / 1000).toPrecision(2) + " ms" : +(v / 1e6).toPrecision(2) + " s";
const num = v => Math.round(v).toLocaleString("en-US");
const median = a => { a = [...a].sort((x, y) => x - y); return a.length ? a[a.length >> 1] : 0; };
const QUORUM = 4, LANE = 24, TOP = 18, RATE = 110, LATENCY = 130, GAP = 28, RIGHT = 10;

document.title = D.title; $("title").textContent = D.title; $("command").textContent = D.command;
$("verdict").textContent = D.verdict; $("verdict").classList.toggle("bad", !D.good);
for (const [value, name] of D.figures) {
  const box = document.createElement("div"), dt = document.createElement("dt"), dd = document.createElement("dd");
  dt.textContent = name; dd.textContent = value; box.append(dt, dd); $("figures").append(box);
}
if (D.faults.length) $("keys").textContent = "Tab and the arrow keys go from fault to fault.";

// Stretches in which fewer nodes than a write quorum could acknowledge.
const nodes = new Set(D.lanes.filter(l => l[1]).map(l => l[0])), stopped = [];
const silent = D.faults.filter(f => f.silences && nodes.has(f.lane));
const times = [...new Set(silent.flatMap(f => [f.from, f.to]))].sort((a, b) => a - b);
for (let i = 0; i + 1 < times.length; ++i) {
  const lost = new Set(silent.filter(f => f.from <= times[i] && times[i + 1] <= f.to).map(f => f.lane)).size;
  if (nodes.size - lost >= QUORUM) continue;
  if (stopped.length && stopped.at(-1)[1] === times[i]) stopped.at(-1)[1] = times[i + 1]; else stopped.push([times[i], times[i + 1]]);
}
const rows = D.rows.map(r => {
  const row = document.createElement("tr"); if (r.mood) row.className = r.mood;
  for (const text of [clock(r.from), (r.to - r.from).toFixed(1) + " s", r.what, r.effect]) {
    const cell = document.createElement("td"); cell.textContent = text; row.append(cell); }
  $("rows").append(row); return [r.from, r.to, row];
});
if (!rows.length) document.querySelector("table").hidden = true;
for (const {titles, rows} of D.tables) {
  const table = $("tables").appendChild(document.createElement("table")), head = table.insertRow();
  for (const title of titles) head.appendChild(document.createElement("th")).textContent = title;
  for (const cells of rows) { const row = table.insertRow(); for (const text of cells) row.insertCell().textContent = text; }
}

// What follows without a pause is one stretch; of many samples some are told as one.
function stretches(most) {
  const per = Math.max(1, Math.ceil(D.samples.length / most)), out = [];
  let part = [];
  const flush = () => { if (!part.length) return;
    const time = part.reduce((a, s) => a + s[1] - s[0], 0) || 1, live = part.filter(s => s[2] > 0);
    const one = {from: part[0][0], to: part.at(-1)[1], rate: part.reduce((a, s) => a + s[2] * (s[1] - s[0]), 0) / time,
      p50: median(live.map(s => s[3])), p99: Math.max(0, ...live.map(s => s[4]))};
    const last = out.at(-1)?.at(-1);
    if (last && one.from - last.to < .3) out.at(-1).push(one); else out.push([one]);
    part = []; };
  for (const s of D.samples) { if (part.length === per || (part.length && s[0] - part.at(-1)[1] >= .3)) flush(); part.push(s); }
  flush(); return out;
}

let show = () => {}, drawn = 0;
function draw() {
  const W = Math.max($("chart").clientWidth - 22, 260); if (W === drawn) return; drawn = W;
  const wide = W > 640, LEFT = wide ? 84 : 58, T = Math.max(D.seconds, 1), x = t => LEFT + (W - LEFT - RIGHT) * Math.min(t, T) / T;
  const laneBottom = TOP + D.lanes.length * LANE, rateTop = laneBottom + (D.lanes.length ? GAP : 0), rateBottom = rateTop + RATE;
  const topLat = rateBottom + GAP, bottom = topLat + LATENCY, H = bottom + 22;
  $("chart").querySelector("svg")?.remove();
  const svg = el("svg", {width: W, height: H, role: "group", "aria-label": D.title}); $("chart").append(svg);
  const width = s => s.length * 7.4 + 8;
  let labelled = 0;  // so far the row above the lanes has a text
  const band = (from, to, fill, text, colour) => {
    const r = el("rect", {x: x(from), y: TOP, width: Math.max(x(to) - x(from), 2), height: bottom - TOP, fill}); r.append(el("title", {}, text)); svg.append(r);
    const at = Math.min(x(from), W - RIGHT - width(text)); if (at < labelled) return; labelled = at + width(text);
    svg.append(el("text", {x: at, y: TOP - 5, style: "fill:" + colour}, text)); };
  for (const b of [...D.bands, ...stopped.map(([from, to]) => ({from, to, text: "fewer than " + QUORUM + " can answer"}))].sort((a, b) => a.from - b.from))
    band(b.from, b.to, b.good ? "var(--okbg)" : "var(--badbg)", b.text, b.good ? "var(--ok)" : "var(--bad)");
  D.lanes.forEach(([name, zone], i) => {
    const y = TOP + i * LANE; svg.append(el("line", {x1: 0, x2: W - RIGHT, y1: y + LANE, y2: y + LANE, stroke: "var(--line)"}));
    svg.append(el("text", {x: 0, y: y + 16, class: "name"}, name)); if (zone && wide) svg.append(el("text", {x: 28, y: y + 16}, "zone " + zone)); });

  const bars = [...D.faults].sort((a, b) => a.from - b.from).map(f => {
    const y = TOP + D.lanes.findIndex(l => l[0] === f.lane) * LANE, w = Math.max(x(f.to) - x(f.from), 3), text = `${f.text}, ${clock(f.from)} to ${clock(f.to)}`;
    const r = el("rect", {x: x(f.from), y: y + 4, width: w, height: LANE - 7, rx: 2, fill: "var(--bad)", tabindex: -1, role: "img", "aria-label": f.lane + ": " + text}); svg.append(r);
    const next = Math.min(W - RIGHT, ...D.faults.filter(o => o.lane === f.lane && o.from > f.from).map(o => x(o.from)));
    if (w > width(f.kind)) svg.append(el("text", {x: x(f.from) + 4, y: y + 16.5, class: "on", "pointer-events": "none"}, f.kind));
    else if (next - x(f.from) - w > width(f.kind)) svg.append(el("text", {x: x(f.from) + w + 4, y: y + 16.5, class: "beside"}, f.kind));
    r.addEventListener("focus", () => show((f.from + f.to) / 2, y + LANE)); r.addEventListener("blur", () => show(null)); return r; });
  bars[0]?.setAttribute("tabindex", 0);
  svg.addEventListener("keydown", event => {
    const at = bars.indexOf(document.activeElement), to = {ArrowRight: at + 1, ArrowLeft: at - 1, Home: 0, End: bars.length - 1}[event.key];
    if (at < 0 || !bars[to]) return; event.preventDefault();
    bars[at].setAttribute("tabindex", -1); bars[to].setAttribute("tabindex", 0); bars[to].focus(); });
  for (const e of D.ends) { const i = D.lanes.findIndex(l => l[0] === e.lane); if (i < 0) continue;
    const c = el("circle", {cx: x(e.at), cy: TOP + i * LANE + 12, r: 4, fill: "var(--card)", stroke: "var(--bad)", "stroke-width": 2});
    c.append(el("title", {}, `${clock(e.at)} the writer ended: ${e.why}`)); svg.append(c); }

  const parts = stretches((W - LEFT) / 2), all = parts.flat();
  const top = Math.max(1, ...all.map(s => s.rate)), yRate = v => rateBottom - (RATE - 6) * v / top;
  const lows = all.map(s => s.p50).filter(Boolean), lo = 10 ** Math.floor(Math.log10(Math.min(1e5, ...lows)));
  const hi = Math.max(lo * 10, 10 ** Math.ceil(Math.log10(Math.max(1, ...all.map(s => s.p99))))), yLat = v => bottom - LATENCY * Math.log(v / lo) / Math.log(hi / lo);
  const grid = (y, label) => { svg.append(el("line", {x1: LEFT, x2: W - RIGHT, y1: y, y2: y, stroke: "var(--line)"})); svg.append(el("text", {x: LEFT - 6, y: y + 4, "text-anchor": "end"}, label)); };
  grid(rateBottom, "0"); grid(yRate(top), num(top)); for (let v = lo; v <= hi * 1.01; v *= 10) grid(yLat(v), us(v));
  svg.append(el("text", {x: LEFT, y: rateTop - 6}, D.unit + " a second")); svg.append(el("text", {x: LEFT, y: topLat - 8}, "latency: p50 (green) and p99"));
  let area = ""; const lines = {p50: "", p99: ""};
  for (const part of parts) {
    area += `M${x(part[0].from).toFixed(1)},${rateBottom}`;
    for (const s of part) area += `V${yRate(s.rate).toFixed(1)}H${x(s.to).toFixed(1)}`;
    area += `V${rateBottom}Z`;
    for (const key in lines) { let pen = "M"; for (const s of part) { if (!s[key]) { pen = "M"; continue; } lines[key] += `${pen}${x(s.from).toFixed(1)},${yLat(s[key]).toFixed(1)}H${x(s.to).toFixed(1)}`; pen = "L"; } }
  }
  svg.append(el("path", {d: area, fill: "var(--dim)"}));
  svg.append(el("path", {d: lines.p99, fill: "none", stroke: "var(--ink)", "stroke-width": 1.2}), el("path", {d: lines.p50, fill: "none", stroke: "var(--ok)", "stroke-width": 2}));
  const step = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600].find(s => T / s <= (W - LEFT) / 70) || 7200;
  for (let t = 0; t <= T; t += step) svg.append(el("text", {x: x(t), y: H - 5, "text-anchor": "middle"}, clock(t)));

  const cross = el("line", {y1: TOP, y2: bottom, stroke: "var(--ink)", opacity: 0, "pointer-events": "none"}); svg.append(cross);
  show = (t, y) => {
    const tip = $("tip"); tip.hidden = t === null; cross.setAttribute("opacity", t === null ? 0 : .4);
    rows.forEach(([from, to, row]) => row.classList.toggle("hot", t !== null && from <= t && t <= to)); if (t === null) return;
    cross.setAttribute("x1", x(t)); cross.setAttribute("x2", x(t)); tip.replaceChildren();
    const line = (text, name = "div") => { const p = document.createElement(name); p.textContent = text; tip.append(p); };
    const s = all.find(s => s.from <= t && t <= s.to); line(clock(t), "b");
    line(s ? `${num(s.rate)} ${D.unit}/s` + (s.p50 ? `, p50 ${us(s.p50)}, p99 ${us(s.p99)}` : "") : "nothing was measured");
    for (const f of D.faults) if (f.from <= t && t <= f.to) line(`${f.lane}: ${f.text}`);
    for (const b of D.bands) if (b.from <= t && t <= b.to) line(b.text);
    if (stopped.some(([from, to]) => from <= t && t <= to)) line(`fewer than ${QUORUM} can answer`);
    tip.style.left = Math.max(0, Math.min(x(t) + 18, W - tip.offsetWidth)) + "px"; tip.style.top = y + 16 + "px"; };
  svg.addEventListener("pointermove", event => { const box = svg.getBoundingClientRect(), at = event.clientX - box.left;
    show(at < LEFT || at > W - RIGHT ? null : (at - LEFT) / (W - LEFT - RIGHT) * T, event.clientY - box.top); });
  svg.addEventListener("pointerleave", () => show(null));
}
if (D.seconds) { draw(); new ResizeObserver(draw).observe($("chart")); } else $("chart").hidden = true;
</script></body></html>
)PAGE";

}  // namespace hexad::cli
