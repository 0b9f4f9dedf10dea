// The signs of the lanes: each has a shape of its own, so that none is told by colour alone.

export const BARS = {
  load: 'loading from the source',
  failed: 'load failed, or cut off',
  late: 'still loading after its lock expired',
  waiting: 'waiting callers',
  lease: 'lease held, a notch for each renewal',
  expiring: 'lease without its holder, until it expires',
  lapsed: 'still loading after its lease was lost',
  dead: 'process paused or killed',
};

export const SIGNS = {
  miss: { label: 'miss', color: '--ink-soft' },
  stale: { label: 'stale value served', color: '--stale' },
  accepted: { label: 'value stored or write accepted', color: '--accepted' },
  refused: { label: 'value, write or lock refused', color: '--refused' },
  unknown: { label: 'outcome unknown', color: '--ink-soft' },
  doubted: { label: 'lease in doubt, then renewed', color: '--ink-soft' },
  lost: { label: 'lease lost', color: '--refused' },
  degraded: { label: 'no fresh value', color: '--ink' },
  overloaded: { label: 'overload detected', color: '--invalidated' },
  invalidated: { label: 'invalidated', color: '--invalidated' },
  killed: { label: 'killed', color: '--ink' },
  paused: { label: 'paused', color: '--ink' },
  resumed: { label: 'resumed or replaced', color: '--ink' },
  moved: { label: 'clock or slot moved', color: '--invalidated' },
  freed: { label: 'lock freed', color: '--ink-soft' },
};

/** Draws a sign around a point; s is half its size. */
export function drawSign(ctx, kind, x, y, s, color, paper) {
  ctx.save();
  ctx.fillStyle = color;
  ctx.strokeStyle = color;
  ctx.lineWidth = Math.max(1.5, s * 0.42);
  ctx.lineCap = 'round';
  ctx.lineJoin = 'round';
  ctx.beginPath();
  switch (kind) {
    case 'miss':
      ctx.moveTo(x, y - s * 0.8);
      ctx.lineTo(x, y + s * 0.8);
      ctx.stroke();
      break;
    case 'stale':
      ctx.moveTo(x, y - s);
      ctx.lineTo(x + s, y);
      ctx.lineTo(x, y + s);
      ctx.lineTo(x - s, y);
      ctx.closePath();
      ctx.fill();
      break;
    case 'accepted':
      ctx.moveTo(x, y - s);
      ctx.lineTo(x + s, y + s * 0.8);
      ctx.lineTo(x - s, y + s * 0.8);
      ctx.closePath();
      ctx.fill();
      break;
    case 'refused':
    case 'killed': {
      const r = kind === 'killed' ? s * 0.75 : s * 0.8;
      if (kind === 'killed') {
        ctx.fillRect(x - s * 1.15, y - s * 1.15, s * 2.3, s * 2.3);
        ctx.strokeStyle = paper;
      }
      ctx.moveTo(x - r, y - r);
      ctx.lineTo(x + r, y + r);
      ctx.moveTo(x + r, y - r);
      ctx.lineTo(x - r, y + r);
      ctx.stroke();
      break;
    }
    case 'doubted':
      ctx.strokeRect(x - s * 0.7, y - s * 0.7, s * 1.4, s * 1.4);
      break;
    case 'lost':
      ctx.arc(x, y, s * 0.85, 0, 7);
      ctx.moveTo(x - s * 0.6, y + s * 0.6);
      ctx.lineTo(x + s * 0.6, y - s * 0.6);
      ctx.stroke();
      break;
    case 'unknown':
    case 'freed':
      ctx.arc(x, y, s * 0.75, 0, 7);
      ctx.stroke();
      break;
    case 'degraded':
      ctx.arc(x, y, s * 0.9, 0, 7);
      ctx.moveTo(x, y - s * 0.5);
      ctx.lineTo(x, y);
      ctx.lineTo(x + s * 0.4, y + s * 0.2);
      ctx.stroke();
      break;
    case 'overloaded':
      ctx.moveTo(x, y - s * 1.1);
      ctx.lineTo(x, y + s * 0.2);
      ctx.moveTo(x, y + s);
      ctx.lineTo(x, y + s * 1.05);
      ctx.stroke();
      break;
    case 'invalidated':
      ctx.moveTo(x - s, y - s * 0.8);
      ctx.lineTo(x + s, y - s * 0.8);
      ctx.lineTo(x, y + s);
      ctx.closePath();
      ctx.fill();
      break;
    case 'paused':
      ctx.fillRect(x - s * 0.9, y - s, s * 0.65, s * 2);
      ctx.fillRect(x + s * 0.25, y - s, s * 0.65, s * 2);
      break;
    case 'resumed':
      ctx.moveTo(x - s * 0.7, y - s);
      ctx.lineTo(x + s, y);
      ctx.lineTo(x - s * 0.7, y + s);
      ctx.closePath();
      ctx.fill();
      break;
    case 'moved':
      ctx.moveTo(x - s, y);
      ctx.lineTo(x + s, y);
      ctx.moveTo(x + s * 0.3, y - s * 0.7);
      ctx.lineTo(x + s, y);
      ctx.lineTo(x + s * 0.3, y + s * 0.7);
      ctx.stroke();
      break;
    default:
  }
  ctx.restore();
}
