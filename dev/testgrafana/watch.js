// Runs in each page before its own scripts. The selectors are those of @grafana/e2e-selectors 12.3.
(() => {
  const watch = { errors: [], stable: 0 };
  window.dashboardWatch = watch;
  const queries = {}; // by panel ID
  const fetch = window.fetch;

  // A response with status 200 may contain an error for each query.
  async function checkResponse(response) {
    const text = await response.clone().text();
    if (!response.ok) {
      watch.errors.push(`${response.url}: ${response.status} ${text.slice(0, 300)}`);
      return;
    }
    let results = {};
    try {
      results = JSON.parse(text).results ?? {};
    } catch {
      // not a response to queries
    }
    for (const [ref, { error }] of Object.entries(results)) {
      if (error) {
        watch.errors.push(`query ${ref}: ${error}`);
      }
    }
  }

  window.fetch = async (...args) => {
    const isRequest = args[0] instanceof Request;
    const url = String(isRequest ? args[0].url : args[0]);
    if (!/\/api\/(ds\/query|datasources\/)/.test(url)) {
      return fetch(...args);
    }
    const id = new Headers(args[1]?.headers ?? (isRequest ? args[0].headers : {})).get('X-Panel-Id');
    const panel = (queries[id] ??= { answered: 0, pending: 0 });
    panel.pending++;
    try {
      const response = await fetch(...args);
      await checkResponse(response);
      panel.answered++;
      return response;
    } catch (error) {
      if (error.name !== 'AbortError') {
        watch.errors.push(`${url}: ${error}`); // Grafana aborts a query when a newer one replaces it
      }
      throw error;
    } finally {
      panel.pending--;
    }
  };

  // Charts draw their texts on a canvas.
  const drawn = new WeakMap();
  const fillText = CanvasRenderingContext2D.prototype.fillText;
  CanvasRenderingContext2D.prototype.fillText = function (text, ...rest) {
    drawn.set(this.canvas, (drawn.get(this.canvas) ?? new Set()).add(String(text)));
    return fillText.call(this, text, ...rest);
  };

  const all = (root, name) => [...root.querySelectorAll(`[data-testid^="data-testid ${name}"]`)];
  const sectionOf = ({ title }) =>
    all(document, 'Panel header ').find((e) => e.dataset.testid === `data-testid Panel header ${title}`);
  const isReady = (panel) => {
    const section = sectionOf(panel);
    const { answered, pending } = queries[panel.id] ?? { answered: 0, pending: 0 };
    const hasData = !pending && (answered > 0 || !panel.hasQuery);
    const isLoading = section?.querySelector('[aria-label="Panel loading bar"]');
    return section && all(section, 'panel content').length > 0 && !isLoading && hasData;
  };

  const textColor = (cell) => {
    while (cell.firstElementChild) {
      cell = cell.firstElementChild;
    }
    return getComputedStyle(cell).color;
  };

  // Mistakes that Grafana itself does not report, by panel type.
  const checks = {
    table: (section) => {
      const errors = [];
      const [content] = all(section, 'panel content');
      const cells = [...section.querySelectorAll('[role="gridcell"]')];
      // In the column of standbys, 0 is a warning.
      const headers = [...section.querySelectorAll('[role="columnheader"]')];
      const standbys = headers.find((header) => header.textContent.trim() === 'Standbys')?.ariaColIndex;
      const zeros = cells.filter((cell) => cell.textContent.trim() === '0' && cell.ariaColIndex !== standbys);
      if (zeros.some((cell) => textColor(cell) !== getComputedStyle(content).color)) {
        errors.push('a 0 does not have the colour of text');
      }
      const grid = section.querySelector('[role="grid"]');
      const hidden = grid ? grid.scrollWidth - grid.clientWidth : 0;
      if (innerWidth >= 1366 && hidden > 20) { // less may be the width of a scroll bar
        errors.push(`${hidden} pixels of the columns are cut off`);
      }
      return errors;
    },
    'state-timeline': (section) => {
      const texts = [...section.querySelectorAll('canvas')].flatMap((canvas) => [...(drawn.get(canvas) ?? [])]);
      const errors = texts
        .filter((text) => /^(< ?)?-?[\d.]+\+$|^null$/.test(text))
        .map((text) => `the timeline shows ${text} instead of a word`);
      const names = {};
      for (const item of all(section, 'VizLegend series ')) {
        const icon = item.querySelector('[data-testid="series-icon"]');
        (names[getComputedStyle(icon).backgroundColor] ??= []).push(item.textContent.trim());
      }
      const isHolder = (name) => !/^(no leader|nobody|several .*|unknown)$/.test(name);
      const shared = Object.values(names).filter((same) => same.length > 1 && same.some(isHolder));
      return [...errors, ...shared.map((same) => `these have the same colour: ${same.join(', ')}`)];
    },
  };

  const shownErrors = () =>
    ['Panel status error', 'Panel data error message', 'Alert error'].flatMap((name) =>
      all(document, name).map((e) => `${name}: ${e.getAttribute('aria-label') ?? ''} ${e.textContent}`.trim())
    );

  /** outcome returns null until all panels have received their data, and nothing has changed for three frames. */
  watch.outcome = (panels) => {
    const errors = [...watch.errors, ...shownErrors()];
    watch.stable = panels.every(isReady) || errors.length > 0 ? watch.stable + 1 : 0;
    if (watch.stable <= 3) {
      return null;
    }
    const found = panels.flatMap((panel) =>
      (sectionOf(panel) && checks[panel.type]?.(sectionOf(panel)) || []).map((text) => `${panel.title}: ${text}`)
    );
    return { errors: [...errors, ...found] };
  };
  watch.state = (panels) =>
    `no data in ${panels.filter((panel) => !isReady(panel)).map(({ title }) => title).join(', ') || 'no panel'}; ` +
    `${document.title}, ${document.body?.innerText.slice(0, 200)}`;

  /** settings returns null until the settings of a data source are shown. Then it returns their sections. */
  watch.settings = () => {
    const titles = [...document.querySelectorAll('h3')].map((e) => e.textContent.trim());
    return titles.some((title) => /^(HTTP|Connection)$/.test(title)) ? titles : null;
  };
})();
