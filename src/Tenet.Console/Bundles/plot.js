// Lines over time on uPlot.
import Plot from 'uplot';
// @ts-expect-error The bundler reads a style sheet as text.
import styles from 'uplot/dist/uPlot.min.css';

const sheet = new CSSStyleSheet();
sheet.replaceSync(styles);
document.adoptedStyleSheets = [sheet, ...document.adoptedStyleSheets];

const font = '11px system-ui, sans-serif';
const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d'));
ruler.font = font;
const roundSteps = Array.from({ length: 24 }, (_, i) => [1, 2, 5].map(step => Number(`${step}e${i - 7}`))).flat();
const minuteSteps = [1, 2, 5, 10, 15, 30, 60].map(minutes => minutes * 60_000);

/**
 * @typedef {object} Options
 * @property {number[]} times
 * @property {(number | null)[][]} columns For each line its value at each time. Null is a gap.
 * @property {[number, number]} span The first and the last time of the axis.
 * @property {(value: number) => string} show
 * @property {(index: number | null) => void} onPoint Gets the index of the time under the pointer.
 */

/**
 * A canvas knows no variables of CSS, so their values are read from an element.
 * @param {HTMLElement} parent
 * @param {string} variable
 */
function colourOf(parent, variable) {
  parent.style.color = `var(${variable})`;
  return getComputedStyle(parent).color;
}

/**
 * The indexes of values between two gaps, which no line shows.
 * @param {(number | null)[]} values
 */
const loneIn = values => values.flatMap((value, i) => value !== null && (values[i - 1] ?? null) === null && (values[i + 1] ?? null) === null ? [i] : []);

/**
 * @param {HTMLElement} parent
 * @param {Options} options
 */
function create(parent, { times, columns, span, show, onPoint }) {
  const line = { stroke: colourOf(parent, '--line'), width: 1 };
  const axis = { font, stroke: colourOf(parent, '--soft'), grid: line, ticks: { show: false }, gap: 4 };
  const values = columns.flat().filter(value => value !== null);
  const top = Math.max(0, ...values) || 1;
  const steps = values.every(Number.isInteger) ? roundSteps.filter(Number.isInteger) : roundSteps;
  const step = steps.find(one => one * 4 >= top) ?? top;
  const ticks = Array.from({ length: Math.ceil(top / step) + 1 }, (_, i) => i * step);
  const hasScale = values.some(value => value > 0);
  const labels = ticks.map(tick => tick === 0 ? '0' : hasScale ? show(tick) : '');
  /** @param {number} time */
  const clock = time => new Date(time).toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' });
  return new Plot({
    width: parent.clientWidth,
    height: parent.clientHeight,
    ms: 1,
    padding: [8, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: { x: { range: span }, y: { range: [0, ticks[ticks.length - 1]] } },
    axes: [
      { ...axis, size: 22, space: 56, incrs: minuteSteps, values: (_, marks) => marks.map(clock) },
      { ...axis, size: Math.ceil(Math.max(...labels.map(label => ruler.measureText(label).width))) + 8, space: 1, splits: ticks, values: labels },
    ],
    series: [{}, ...columns.map((column, i) => {
      const colour = colourOf(parent, `--line-${i % 4}`);
      const fill = columns.length === 1 ? colour.replace(')', ', 0.12)') : undefined;
      return { stroke: colour, fill, width: 1.5, points: { show: false, filter: loneIn(column), size: 4, fill: colour } };
    })],
    hooks: { setCursor: [plot => onPoint(plot.cursor.idx ?? null)] },
  }, [times, ...columns], parent);
}

/**
 * Fills an element with the plot, and follows its size and the theme until the returned function is called.
 * @param {HTMLElement} parent
 * @param {Options} options
 */
export function plotIn(parent, options) {
  /** @type {Plot | undefined} */
  let plot;
  const draw = () => {
    plot?.destroy();
    plot = parent.clientWidth > 0 ? create(parent, options) : undefined;
  };
  // An observer reports the first size too.
  const sizes = new ResizeObserver(draw);
  sizes.observe(parent);
  const theme = matchMedia('(prefers-color-scheme: dark)');
  theme.addEventListener('change', draw);
  return () => {
    sizes.disconnect();
    theme.removeEventListener('change', draw);
    plot?.destroy();
  };
}
