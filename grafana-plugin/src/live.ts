import type { DataQueryRequest } from '@grafana/data';
import { getGrafanaLiveSrv } from '@grafana/runtime';
import { catchError, defer, first, map, of, timeout, type Observable } from 'rxjs';

import type { LeaderQuery } from './types';

type Request = DataQueryRequest<LeaderQuery>;

/**
 * withLive emits the request once, with live set for the queries that want a channel and can use it. The others must
 * get none, because Grafana keeps the first answer until the channel sends another one, even after a refresh.
 */
export function withLive(request: Request): Observable<Request> {
  // liveStreaming is the button "Live" of Explore.
  const wantsLive = ({ live }: LeaderQuery) => live === true || request.liveStreaming === true;
  if (!request.targets.some(wantsLive)) {
    return of(request);
  }

  // The data source "Mixed" shows nothing until all of its queries have ended. Only the ID reveals its requests.
  const canStream = request.requestId.startsWith('mixed-') ? of(false) : isLiveConnected();
  return canStream.pipe(
    map((can) => ({
      ...request,
      targets: request.targets.map((target) => ({ ...target, live: can && wantsLive(target) })),
    }))
  );
}

/** isLiveConnected emits once. It waits a moment, because a page that has just loaded is still connecting. */
function isLiveConnected(): Observable<boolean> {
  return defer(() => getGrafanaLiveSrv().getConnectionState()).pipe(
    first(Boolean),
    timeout(1000),
    catchError(() => of(false))
  );
}
