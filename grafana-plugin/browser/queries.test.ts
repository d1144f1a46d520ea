// Runs the built plugin's queries wherever Grafana does: in a panel, under "Mixed", in Explore and as annotations.
import { describe, expect, it, onTestFinished } from 'vitest';

import { annotation, done, host, page, panel, row, shown } from './page';

const including = (...items: unknown[]): unknown => expect.arrayContaining(items);
const current = { rows: [row({ leader: 'b' })] };
const events = { rows: including(row({ event: 'connected' })) };
const results = {
  current,
  terms: { rows: [row({ holder: 'b' }), row({ holder: 'a' })] },
  timeline: { rows: including(row({ leader: 'a' }), row({ leader: 'b' })) },
  stats: { rows: [{ holders: '1' }] },
  annotations: { marks: including(row({ title: 'b got the lock' })) },
  jobs: { rows: including(row({ name: 'invoices' })) },
};

const open = (...queries: object[]) => host.evaluate((h, given) => h.openPanel(given), queries);
const explore = (query: object, isLive: boolean) =>
  host.evaluate((h, given) => h.explore(given.query, given.isLive), { query, isLive });

// A busy exporter can report its lock as unknown for a moment, so these tests repeat their queries.
describe.each(Object.entries(results))('the query type %s', (queryType, result) => {
  it('ends under "Mixed", also with Live', async () => {
    await expect.poll(() => panel({ queryType, live: true }, { isMixed: true })).toMatchObject(result);
  });

  it('runs in Explore', async () => {
    await expect.poll(() => explore({ queryType }, false).then(done)).toMatchObject(result);
  });

  it('runs after the button "Live" of Explore', async () => {
    if (queryType === 'current') {
      await explore({ queryType }, true);
      await expect.poll(shown).toMatchObject({ state: 'Streaming', ...result });
    } else {
      await expect.poll(() => explore({ queryType }, true).then(done)).toMatchObject(result);
    }
  });
});

describe.each([...Object.keys(results), 'events'])('a hidden query of the type %s', (queryType) => {
  it.each([false, true])('ends, and shows nothing (Mixed: %s)', async (isMixed) => {
    expect(await panel({ queryType, live: true, hide: true }, { isMixed })).toMatchObject({ rows: [], marks: [] });
  });
});

// A row keeps the type of its previous data source, here Loki.
it.each([false, true])("shows a query's error beside the result of another (Live: %s)", async (live) => {
  const errors = [expect.stringContaining('query type "range"') as unknown];
  const result = async () => {
    await open({ queryType: 'range' }, { refId: 'B', queryType: 'current', live });
    await expect.poll(shown).toMatchObject({ state: 'Error' });
    return shown();
  };
  await expect.poll(result).toMatchObject({ errors, ...current });
});

describe('live updates', () => {
  it.each([
    [{ queryType: 'current', live: true }, current],
    [{ queryType: 'events', live: false }, events],
  ])('reach a panel with %j, also beside a hidden query', async (query, result) => {
    await open({ ...query, hide: true }, { ...query, refId: 'B' });
    // Only the answer to the query names its request.
    await expect.poll(shown).toMatchObject({ state: 'Streaming', executed: undefined, ...result });
  });

  it('are requested only for the query that wants them', async () => {
    const sent = page.waitForRequest(/\/api\/ds\/query/);
    await open({ queryType: 'current' }, { refId: 'B', queryType: 'current', live: true });
    expect((await sent).postDataJSON()).toMatchObject({ queries: [{ live: false }, { refId: 'B', live: true }] });
  });

  it.each([false, true])('show events in Explore (Live: %s)', async (isLive) => {
    await explore({ queryType: 'events' }, isLive);
    await expect.poll(shown).toMatchObject({ state: 'Streaming', ...events });
  });

  it('give way to an ordinary answer without WebSockets', async () => {
    await host.evaluate((h) => h.isLiveConnected.next(false));
    onTestFinished(() => host.evaluate((h) => h.isLiveConnected.next(true)));
    await expect.poll(() => panel({ queryType: 'current', live: true })).toMatchObject(current);
  });

  it('wait for a page that is still connecting', async () => {
    await host.evaluate((h) => {
      h.isLiveConnected.next(false);
      h.explore({ queryType: 'current' }, true);
      h.isLiveConnected.next(true);
    });
    await expect.poll(shown).toMatchObject({ state: 'Streaming', ...current });
  });
});

describe('handovers', () => {
  it("have the same tags and regions on a graph as in a dashboard's annotation", async () => {
    const essence = ({ title, tags, isRegion }: Record<string, unknown>) => ({ title, tags, isRegion });
    const wanted = (await annotation({})).map(essence);
    expect(wanted).toContainEqual(row({ tags: including('handover', 'prod-eu'), isRegion: true }));
    expect(wanted).toContainEqual(row({ title: 'a got the lock', isRegion: false }));
    expect((await panel({ queryType: 'annotations' })).marks.map(essence)).toEqual(wanted);
  });

  it('keep their tags as text for an annotation that maps them to its title', async () => {
    const marks = await annotation({ mappings: { title: { source: 'field', value: 'tags' } } });
    expect(marks).toContainEqual(row({ title: expect.stringMatching(/^handover,prod-eu,/) as unknown }));
  });
});

it.each([
  ['no filter', {}, ''],
  ['lists', { targets: ['$region', 'asia'], locks: ['$comma'] }, '?lock=a,b&target=eu&target=us&target=asia'],
  ['text', { targets: ['p-$region-${n}!'] }, '?target=p-eu-1!&target=p-eu-$&!&target=p-us-1!&target=p-us-$&!'],
  ['"All"', { locks: ['$all', 'x'] }, ''],
])('asks for one name for each value of a variable: %s', async (_, filter, parameters) => {
  const { executed = '' } = await panel({ queryType: 'terms', ...filter });
  expect(decodeURIComponent(executed)).toBe(`GET api/v1/terms${parameters}`);
});
