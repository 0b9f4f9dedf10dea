// Saves the runs as an HTML page or as a picture.
import { headline, titleOf } from './captions.js';
import { css } from './charts.js';
import { h, present } from './dom.js';
import { experiments, planText } from './experiments.js';

/** @import { Settings } from './experiments.js' */
/** @import { Side } from './side.js' */

/**
 * Lets the browser download a file.
 * @param {Blob} blob
 * @param {string} name
 */
export function save(blob, name) {
  const url = URL.createObjectURL(blob);
  const link = h('a', { href: url, download: name });
  document.body.append(link);
  link.click();
  link.remove();
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
}

/**
 * Builds one file with the page and the events of its runs, which works without the server.
 * @param {Record<string, Side>} sides
 * @param {object[]} history the rows of the table of verdicts
 * @param {string} fragment the settings, as a link has them
 * @returns {Promise<string>}
 */
export async function toHtml(sides, history, fragment) {
  const [js, style] = await Promise.all(['app.js', 'app.css'].map((f) => fetch(f).then((r) => r.text())));
  /** @type {Record<string, {settings: Settings, lines: object[]}>} */
  const runs = {};
  for (const side of Object.values(sides)) {
    runs[side.name] = {
      settings: side.model ? side.model.settings : side.settings,
      lines: side.model ? side.model.lines : [],
    };
  }
  const data = { fragment, savedAt: new Date().toISOString().slice(0, 19) + 'Z', sides: runs, history, experiments };
  const json = JSON.stringify(data).replaceAll('<', '\\u003c');
  const policy = "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data: blob:";
  return `<!doctype html>
<html lang="en" data-state="idle"><head><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Paddock lab: ${titleOf(runs.a.settings.experiment)} | ${titleOf(runs.b.settings.experiment)}</title>
<style>${style}</style></head><body><div id="app"></div>
<script type="application/json" id="paddock-export">${json}</script>
<script>${js.replaceAll('</script', '<\\/script')}</script></body></html>
`;
}

/**
 * Draws the charts and verdicts of both runs as one picture.
 * @param {Record<string, Side>} sides
 * @returns {Promise<Blob | null>}
 */
export function toPng(sides) {
  const shown = Object.values(sides).filter((s) => s.model && s.model.end);
  let bottom = 0;
  const scale = devicePixelRatio;
  const gap = 24;
  const width = 620;
  const picture = document.createElement('canvas');
  const ctx = present(picture.getContext('2d'));
  const heights = shown.map((s) => 210 + plotsIn(s.element).reduce((sum, c) => sum + ((c.height / c.width) * width || 0) + 44, 60));
  picture.width = (gap + shown.length * (width + gap)) * scale;
  picture.height = (Math.max(200, ...heights) + gap) * scale;
  ctx.scale(scale, scale);
  ctx.fillStyle = css('--page');
  ctx.fillRect(0, 0, picture.width, picture.height);
  shown.forEach((side, i) => {
    const model = present(side.model);
    const x = gap + i * (width + gap);
    let y = gap + 14;
    /** @type {(value: string, weight: number, size: number, color: string) => void} */
    const text = (value, weight, size, color) => {
      ctx.font = `${weight} ${size}px ${css('--font')}`;
      ctx.fillStyle = css(color);
      let line = '';
      for (const word of value.split(' ')) {
        if (ctx.measureText(`${line} ${word}`).width > width && line) {
          ctx.fillText(line, x, y);
          y += size * 1.4;
          line = word;
        } else line = line ? `${line} ${word}` : word;
      }
      ctx.fillText(line, x, y);
      y += size * 1.5;
    };
    text(`${side.name.toUpperCase()}  ${titleOf(model.settings.experiment)}`, 700, 17, '--ink');
    text(planText(model.settings), 400, 12, '--ink-soft');
    const [status, state] = model.status();
    if (state === 'done') text(status, 400, 12, '--ink-soft');
    else text(status, 600, 13, '--refused-ink');
    if (model.row) {
      const result = headline(model.row);
      text(`${result.text} (${model.row.observed})`, 600, 13, result.good ? '--accepted-ink' : '--refused-ink');
    }
    for (const each of side.element.querySelectorAll('.chart')) {
      const [canvas] = plotsIn(each);
      if (!canvas || each.hasAttribute('hidden')) continue;
      text(present(each.querySelector('h3')).textContent, 600, 12, '--ink');
      let left = x;
      ctx.font = `400 11px ${css('--font')}`;
      ctx.fillStyle = css('--ink-soft');
      const keys = [...each.querySelectorAll('.keyed')];
      for (const keyed of keys) {
        const label = keyed.textContent;
        const wide = 22 + ctx.measureText(label).width;
        if (left + wide > x + width) {
          left = x;
          y += 17;
        }
        ctx.drawImage(present(keyed.querySelector('canvas')), left, y - 11, 18, 14);
        ctx.fillText(label, left + 22, y);
        left += wide + 14;
      }
      if (keys.length) y += 18;
      const height = (canvas.height / canvas.width) * width;
      ctx.fillStyle = css('--paper');
      ctx.fillRect(x, y - 10, width, height);
      ctx.drawImage(canvas, x, y - 10, width, height);
      y += height + 12;
    }
    bottom = Math.max(bottom, y);
  });
  const cut = document.createElement('canvas');
  cut.width = picture.width;
  cut.height = Math.min(picture.height, (bottom + 4) * scale);
  present(cut.getContext('2d')).drawImage(picture, 0, 0);
  return new Promise((resolve) => cut.toBlob(resolve, 'image/png'));
}

/** @param {Element} parent */
function plotsIn(parent) {
  return /** @type {HTMLCanvasElement[]} */ ([...parent.querySelectorAll('.plot canvas')]);
}
