// The page on which the tests in the folder screens draw dashboards.
import { ThemeContext } from '@grafana/data';
import { GlobalStyles } from '@grafana/ui';
import * as React from 'react';
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';

import { bars, lines } from './charts';
import { prepare, theme, type Panel, type Prepared } from './fields';
import { Screen } from './panels';
import { illegible, readStat, readTable } from './read';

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

function read({ type, data }: Prepared, drawn: Element) {
  switch (type) {
    case 'stat':
      return readStat(drawn);
    case 'table':
      return readTable(drawn);
    case 'state-timeline':
      return bars(data);
    case 'timeseries':
      return lines(data);
    default:
      throw new Error(`cannot read a panel of the type ${type}`);
  }
}

/** draw replaces the page's content. It returns what each panel shows, by title, and the texts that are illegible. */
async function draw(given: Panel[]) {
  await fonts;
  const panels = await Promise.all(given.map(prepare));
  render(panels);
  await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))); // tables measure themselves
  const shown: Record<string, unknown> = {};
  const faults: string[] = [];
  for (const [i, drawn] of document.querySelectorAll('article').entries()) {
    const panel = panels[i] as Prepared;
    shown[panel.title] = read(panel, drawn);
    faults.push(...illegible(drawn).map((fault) => `${panel.title}: ${fault}`));
  }
  return { shown, faults };
}

Object.assign(window, { draw });
