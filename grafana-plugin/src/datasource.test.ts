import { dateTime, toDataFrame, type DataQueryRequest } from '@grafana/data';
import { DataSourceWithBackend, StreamingFrameAction, setGrafanaLiveSrv, type GrafanaLiveSrv } from '@grafana/runtime';
import { BehaviorSubject, firstValueFrom, of } from 'rxjs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { testDatasource } from './test/datasource';
import type { LeaderQuery } from './types';

const request = (maxDataPoints: number): DataQueryRequest<LeaderQuery> => ({
  requestId: 'Q1',
  interval: '1s',
  intervalMs: 1000,
  maxDataPoints,
  range: { from: dateTime(1_000_000), to: dateTime(1_060_000), raw: { from: 'now-1m', to: 'now' } },
  scopedVars: {},
  targets: [],
  timezone: 'utc',
  app: 'dashboard',
  startTime: 0,
});

describe('LeaderDatasource', () => {
  it('replaces a variable with one name per value', () => {
    const { datasource } = testDatasource({ targets: ['eu', 'us'], lock: 'a,b', none: [] });
    const query: LeaderQuery = {
      refId: 'A',
      queryType: 'terms',
      targets: ['$targets', 'asia'],
      databases: ['$none'],
      locks: ['$lock'],
    };
    expect(datasource.applyTemplateVariables(query, {})).toEqual({
      ...query,
      targets: ['eu', 'us', 'asia'],
      databases: [],
      locks: ['a,b'],
    });
  });

  it('keeps the text around variables, and does not filter by "All"', () => {
    const { datasource } = testDatasource({ region: ['eu', 'us'], n: ['1', '$&'], lock: '__all__' });
    expect(datasource.interpolate({ targets: ['prod-$region-$n!'], locks: ['$lock', 'x'] }, {})).toEqual({
      targets: ['prod-eu-1!', 'prod-eu-$&!', 'prod-us-1!', 'prod-us-$&!'],
      databases: [],
      locks: [],
    });
  });

  it.each([true, false])('asks for a channel only if Live connects: %s', async (connects) => {
    const send = vi.spyOn(DataSourceWithBackend.prototype, 'query').mockReturnValue(of({ data: [] }));
    onTestFinished(() => send.mockRestore());
    const state = new BehaviorSubject(false);
    setGrafanaLiveSrv({ getConnectionState: () => state.asObservable() } as GrafanaLiveSrv);
    const { datasource } = testDatasource();
    const answer = firstValueFrom(datasource.query({ ...request(1), targets: [{ refId: 'A', live: true }] }));
    state.next(connects);
    await answer;
    expect(send.mock.calls).toMatchObject([[{ targets: [{ refId: 'A', live: connects }] }]]);
  });

  it('keeps empty filters empty', () => {
    const { datasource } = testDatasource();
    const query = datasource.applyTemplateVariables({ refId: 'A' }, {});
    expect(query).toMatchObject({ targets: [], databases: [], locks: [] });
  });

  it('starts a new annotation with handovers', () => {
    expect(testDatasource().datasource.annotations.getDefaultQuery?.()).toEqual({ queryType: 'annotations' });
  });

  it('replaces the current state and appends events', () => {
    const { datasource } = testDatasource();
    const options = (channel: string) =>
      datasource.streamOptionsProvider(request(100), { ...toDataFrame({ fields: [] }), meta: { channel } });
    expect(options('ds/uid/current/e30')).toEqual({ maxLength: 1000, action: StreamingFrameAction.Replace });
    expect(options('ds/uid/events/e30')).toEqual({
      maxLength: 1000,
      maxDelta: 60_000,
      action: StreamingFrameAction.Append,
    });
  });
});
