// Reads a drawn panel. It knows only the page, and nothing of the panel's data.
import { inColor } from './colors';

const smallestSize = 11;

const all = (parent: Element, selector: string) => [...parent.querySelectorAll<HTMLElement>(selector)];

/** readStat returns the value of each tile, with the colour of its background, or else of its letters. */
export const readStat = (panel: Element) =>
  all(panel, '.tile')
    .flatMap((tile) =>
      all(tile, ':scope > div > div:last-child').map((value) => {
        const { backgroundColor } = getComputedStyle(tile);
        const isClear = backgroundColor === 'rgba(0, 0, 0, 0)';
        return inColor(value.innerText, isClear ? getComputedStyle(value).color : backgroundColor);
      })
    )
    .join(', ');

/** readTable returns one object per row, with the cells by title. It names the colour of a cell that has its own. */
export function readTable(panel: Element) {
  const titles = all(panel, '[role=columnheader]').map((title) => title.innerText);
  const read = (cell: HTMLElement) =>
    cell.style.color ? inColor(cell.innerText, getComputedStyle(cell).color) : cell.innerText;
  return all(panel, '[role=row]:has([role=gridcell])').map((row) =>
    Object.fromEntries(all(row, '[role=gridcell]').map((cell, i) => [titles[i] ?? '', read(cell)]))
  );
}

/** illegible describes each text that is too small or cut off. */
export function illegible(panel: Element) {
  const faults = [];
  const texts = document.createTreeWalker(panel, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const { textContent, parentElement } = texts.currentNode;
    if (!textContent?.trim() || !parentElement) {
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
