// Reads a drawn panel. It knows only the page, and nothing of the panel's data.
import { colorName, inColor } from './colors';

const smallestSize = 11;

const all = (parent: Element, selector: string) => [...parent.querySelectorAll<HTMLElement>(selector)];

// colorOf returns the colour of the box's own background, or else that of the letters.
function colorOf(box: HTMLElement, letters: HTMLElement) {
  const { backgroundColor } = getComputedStyle(box);
  return box.style.background && !/^rgba.*, 0\)$/.test(backgroundColor)
    ? backgroundColor
    : getComputedStyle(letters).color;
}

/** readStat returns the value of each tile, with its colour. */
export const readStat = (panel: Element) =>
  all(panel, '.tile')
    .flatMap((tile) =>
      all(tile, ':scope > div > div:last-child').map((one) => inColor(one.innerText, colorOf(tile, one)))
    )
    .join(', ');

/** readTable returns one object per row, with the cells by title. It names the colour of a cell that has its own. */
export function readTable(panel: Element) {
  const titles = all(panel, '[role=columnheader]').map((title) => title.innerText);
  const read = (cell: HTMLElement) =>
    cell.style.color ? inColor(cell.innerText, colorOf(cell, cell)) : cell.innerText;
  return all(panel, '[role=row]:has([role=gridcell])').map((row) =>
    Object.fromEntries(all(row, '[role=gridcell]').map((cell, i) => [titles[i] ?? '', read(cell)]))
  );
}

/** paint returns the colours of the pixels that nothing shines through. */
export function paint(canvas: HTMLCanvasElement) {
  const bytes = canvas.getContext('2d')?.getImageData(0, 0, canvas.width || 1, canvas.height || 1).data;
  const opaque = [...new Set(new Uint32Array(bytes?.buffer ?? new ArrayBuffer(0)))].filter(
    (abgr) => abgr >>> 24 === 255
  );
  return new Set(opaque.map((abgr) => `rgb(${abgr & 255}, ${(abgr >> 8) & 255}, ${(abgr >> 16) & 255})`));
}

/** readGraph returns the entries of the legend, and those of Grafana's named colours that are on the canvas. */
export function readGraph(panel: Element) {
  const legend = all(panel, '[data-testid=series-icon]').map((icon) =>
    inColor(icon.closest('li')?.innerText ?? '', getComputedStyle(icon).backgroundColor)
  );
  const colors = [...panel.querySelectorAll('canvas')].flatMap((canvas) => [...paint(canvas)].map(colorName));
  return { legend, painted: colors.filter((name) => /^[a-z-]+$/.test(name)).sort() };
}

/** illegible describes each text that is too small or cut off, and each table that scrolls sideways. */
export function illegible(panel: Element) {
  const faults = all(panel, '[role=grid]')
    .filter((grid) => grid.scrollWidth > grid.clientWidth)
    .map((grid) => `the table needs ${grid.scrollWidth} pixels, but has ${grid.clientWidth}`);
  const texts = document.createTreeWalker(panel, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const { textContent, parentElement } = texts.currentNode;
    if (!textContent?.trim() || !parentElement?.checkVisibility()) {
      continue;
    }
    const size = parseFloat(getComputedStyle(parentElement).fontSize);
    if (size < smallestSize) {
      faults.push(`"${textContent}" has ${size.toFixed(1)} pixels`);
    }
    const range = document.createRange();
    range.selectNode(texts.currentNode);
    if (!fits(range.getBoundingClientRect(), parentElement)) {
      faults.push(`"${textContent}" is cut off`);
    }
  }
  return faults;
}

// fits reports whether a text lies within its tile, and within each element that clips it. A table may scroll down.
function fits(text: DOMRect, element: Element | null, scrolls = false): boolean {
  if (!element || element.matches('main')) {
    return true;
  }
  scrolls ||= element.matches('[role=grid]');
  const box = element.getBoundingClientRect();
  const excess = Math.max(box.left - text.left, text.right - box.right, box.top - text.top);
  const isInside = Math.max(excess, scrolls ? 0 : text.bottom - box.bottom) <= 1; // browsers round the edges of a text
  const clips = element.matches('.tile') || getComputedStyle(element).overflow !== 'visible';
  return (isInside || !clips) && fits(text, element.parentElement, scrolls);
}
