// The page on which the tests in the folder screens draw dashboards.
import { ThemeContext } from '@grafana/data';
import { GlobalStyles } from '@grafana/ui';
import * as React from 'react';
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';

import { bars } from './charts';
import { prepare, theme, type Panel, type Prepared } from './fields';
import { Screen } from './panels';
import { illegible, paint, readGraph, readStat, readTable } from './read';
import { variables } from './variables';

const root = createRoot(document.body.appendChild(document.createElement('div')));
let screens = 0;

// Each screen is new, but the styles stay. Otherwise the browser would load their font again.
function render(panels: Prepared[]) {
  flushSync(() =>
    root.render(
      <ThemeContext.Provider value={theme}>
        <GlobalStyles />
        {panels.length > 0 && <Screen key={screens++} panels={panels} />}
      </ThemeContext.Provider>
    )
  );
}

// Grafana measures texts to choose their size, and remembers the result. So its font must be there before any panel.
render([]);
const fonts = Promise.all(['400', '500'].map((weight) => document.fonts.load(`${weight} 14px Inter`)));

function read({ type, data, fieldConfig }: Prepared, drawn: Element) {
  // Failed queries leave no fields. Grafana then replaces all but a stat with this text, in code that no package has.
  if (type !== 'stat' && data.every(({ fields }) => fields.length === 0)) {
    return fieldConfig.defaults.noValue ?? 'No data';
  }
  switch (type) {
    case 'stat':
      return readStat(drawn);
    case 'table':
      return readTable(drawn);
    case 'state-timeline':
      return bars(data);
    case 'timeseries':
      return readGraph(drawn);
    default:
      throw new Error(`cannot read a panel of the type ${type}`);
  }
}

// Tables measure themselves in the next frame. A graph first measures its legend, and then paints its canvas.
async function settled(panels: Prepared[]) {
  const graphs = panels.filter(
    ({ type, data }) => type === 'timeseries' && data.some(({ length }) => length > 0)
  ).length;
  const nextFrame = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  do {
    await nextFrame();
  } while ([...document.querySelectorAll('canvas')].filter((canvas) => paint(canvas).size > 0).length < graphs);
  await nextFrame();
}

/** draw replaces the page's content. It returns what each panel shows, by title, and the texts that are illegible. */
async function draw(given: Panel[]) {
  await fonts;
  const panels = await Promise.all(given.map(prepare));
  render(panels);
  await settled(panels);
  const shown: Record<string, unknown> = {};
  const faults: string[] = [];
  for (const [i, drawn] of document.querySelectorAll('article').entries()) {
    const panel = panels[i] as Prepared;
    shown[panel.title] = read(panel, drawn);
    faults.push(...illegible(drawn).map((fault) => `${panel.title}: ${fault}`));
  }
  return { shown, faults };
}

Object.assign(window, { draw, variables });
