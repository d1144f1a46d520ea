import {
  LiveChannelScope,
  type AnnotationSupport,
  type DataQueryRequest,
  type DataQueryResponse,
  type DataSourceInstanceSettings,
  type ScopedVars,
} from '@grafana/data';
import {
  DataSourceWithBackend,
  StreamingFrameAction,
  getGrafanaLiveSrv,
  getTemplateSrv,
  type StreamOptionsProvider,
  type TemplateSrv,
} from '@grafana/runtime';
import { catchError, defer, first, of, switchMap, timeout, type Observable } from 'rxjs';

import { AnnotationEditor } from './components/QueryEditor';
import type { Filter, LeaderQuery, NameKind } from './types';
import { LeaderVariables } from './variables';

/** The "Custom all value" of a variable that switches its filter off. */
const all = '__all__';

/** isLiveConnected emits once. It waits a moment, because a page that has just loaded is still connecting. */
function isLiveConnected(): Observable<boolean> {
  return defer(() => getGrafanaLiveSrv().getConnectionState()).pipe(
    first(Boolean),
    timeout(1000),
    catchError(() => of(false))
  );
}

/** LeaderDatasource sends queries to the backend of the plugin, which uses the exporter's API. */
export class LeaderDatasource extends DataSourceWithBackend<LeaderQuery> {
  annotations: AnnotationSupport<LeaderQuery> = {
    QueryEditor: AnnotationEditor,
    getDefaultQuery: () => ({ queryType: 'annotations' }),
    prepareQuery: (annotation) => ({ refId: 'Anno', ...annotation.target, queryType: 'annotations' }),
  };

  // A new frame of the current state replaces the last one. Events are appended, and dropped when they leave the range.
  streamOptionsProvider: StreamOptionsProvider<LeaderQuery> = (request, frame) => {
    const maxLength = Math.max(request.maxDataPoints ?? 0, 1000);
    if (frame.meta?.channel?.startsWith(`${LiveChannelScope.DataSource}/${this.uid}/current`)) {
      return { maxLength, action: StreamingFrameAction.Replace };
    }
    const maxDelta = request.range.to.valueOf() - request.range.from.valueOf();
    return { maxLength, maxDelta, action: StreamingFrameAction.Append };
  };

  constructor(
    settings: DataSourceInstanceSettings,
    private readonly templates: TemplateSrv = getTemplateSrv()
  ) {
    super(settings);
    this.variables = new LeaderVariables(this);
  }

  getDefaultQuery(): Partial<LeaderQuery> {
    return { queryType: 'current' };
  }

  // Grafana keeps the first answer to a live query until the channel sends another one, even after a refresh.
  query(request: DataQueryRequest<LeaderQuery>): Observable<DataQueryResponse> {
    if (!request.targets.some(({ live }) => live)) {
      return super.query(request);
    }
    const targets = request.targets.map((target) => ({ ...target, live: false }));
    return isLiveConnected().pipe(switchMap((connected) => super.query(connected ? request : { ...request, targets })));
  }

  applyTemplateVariables(query: LeaderQuery, scoped: ScopedVars): LeaderQuery {
    return { ...query, ...this.interpolate(query, scoped) };
  }

  /** interpolate replaces variables with their values. A variable with several values becomes several names. */
  interpolate(filter: Filter, scoped: ScopedVars): Required<Filter> {
    const values = (names: string[] = []) => {
      const found = names.flatMap((name) => this.valuesOf(name, scoped));
      return found.includes(all) ? [] : found;
    };
    return { targets: values(filter.targets), databases: values(filter.databases), locks: values(filter.locks) };
  }

  /** valuesOf returns one name for each combination of the variables' values. */
  private valuesOf(name: string, scoped: ScopedVars): string[] {
    const lists: string[][] = [];
    const [start = '', ...rest] = this.templates
      .replace(name, scoped, (value: string | string[]) => {
        lists.push([value].flat());
        return '\0'; // no name contains it
      })
      .split('\0');
    let names = [start];
    for (const [i, values] of lists.entries()) {
      names = names.flatMap((text) => values.map((value) => text + value + (rest[i] ?? '')));
    }
    return names.filter((text) => text !== '');
  }

  /** names returns the targets, databases or locks that match the filter. */
  names(kind: NameKind, filter: Filter, scoped: ScopedVars = {}): Promise<string[]> {
    const { targets, databases, locks } = this.interpolate(filter, scoped);
    return this.getResource<string[]>(kind, { target: targets, datname: databases, lock: locks });
  }
}
