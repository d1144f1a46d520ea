// Imitates the services that Grafana gives a plugin, and does not publish as a package. Each comment names the file in
// Grafana's folder public/app that the code follows.
import * as data from '@grafana/data';
import * as runtime from '@grafana/runtime';
import { version } from '@grafana/runtime/package.json';
import { sceneGraph, type SceneObject, type VariableCustomFormatterFn } from '@grafana/scenes';
import * as rx from 'rxjs';

type Request = data.DataQueryRequest;
type Response = data.DataQueryResponse;
type Source = data.DataSourceApi;

export const leader = { uid: 'uid', type: 'plexsphere-leader-datasource' };
export const mixed = { uid: '-- Mixed --', type: 'mixed' };
export const settings = { ...leader, id: 1, name: 'Leader', jsonData: {}, meta: {} } as data.DataSourceInstanceSettings;

/** isLiveConnected is false in a browser whose WebSocket does not reach Grafana. */
export const isLiveConnected = new rx.BehaviorSubject(true);

// core/services/backend_srv.ts
async function send({ url, method, params, data: body }: runtime.BackendSrvRequest) {
  const address = params ? `${url}?${data.urlUtil.toUrlParams(params)}` : url;
  const response = await fetch(address, { method, body: body === undefined ? undefined : JSON.stringify(body) });
  const result = { status: response.status, data: (await response.json()) as unknown };
  if (!response.ok) {
    throw Object.assign(new Error(response.statusText), result);
  }
  return result;
}

// features/templating/template_srv.ts, which leaves the variables of a dashboard to scenes
function replace(text = '', scoped?: data.ScopedVars, format?: VariableCustomFormatterFn) {
  const scene = scoped?.__sceneObject?.value as { valueOf(): SceneObject } | undefined;
  return scene ? sceneGraph.interpolate(scene.valueOf(), text, scoped, format) : text;
}

let subscriptions = 0;

// features/live/centrifuge/LiveDataStream.ts, except that each subscription starts with an empty buffer. The Go test
// sends the channel's frames as server-sent events.
function getDataStream({ addr, frame, buffer }: runtime.LiveDataStreamOptions): rx.Observable<Response> {
  const key = `xstr/${subscriptions++}`;
  const rows = data.StreamingDataFrame.empty(buffer);
  const updates = new rx.Observable<data.DataFrameJSON>((subscriber) => {
    const events = new EventSource(`/live/${addr.path}`);
    events.onmessage = (event: MessageEvent<string>) => subscriber.next(JSON.parse(event.data) as data.DataFrameJSON);
    return () => events.close();
  });
  return rx.concat(frame ? [frame] : [], updates).pipe(
    rx.map((message) => {
      rows.push(message);
      const copy = data.StreamingDataFrame.deserialize(rows.serialize());
      return { key, state: data.LoadingState.Streaming, data: [copy] };
    })
  );
}

// plugins/datasource/mixed/MixedDataSource.ts, for a panel whose rows all have the same data source
function mix(source: Source) {
  const query = (request: Request) =>
    rx.from(source.query({ ...request, requestId: `mixed-0-${request.requestId}` })).pipe(rx.toArray(), rx.mergeAll());
  return { ...mixed, meta: { mixed: true }, getRef: () => mixed, query };
}

// features/query/state/runRequest.ts
function runRequest(source: Source, request: Request, query = (r: Request) => source.query(r)) {
  const packets = new Map<string, Response>();
  const isHidden = (frame: data.DataFrame) => request.targets.some(({ hide, refId }) => hide && refId === frame.refId);
  const isAnnotation = (frame: data.DataFrame) => frame.meta?.dataTopic === data.DataTopic.Annotations;
  return rx.from(query(request)).pipe(
    rx.map((packet): data.PanelData => {
      const frames = (packet.data as data.DataFrame[]).filter((frame) => !isHidden(frame));
      packets.set(packet.key ?? frames[0]?.refId ?? 'A', { ...packet, data: frames });
      const all = [...packets.values()].flatMap((one) => one.data as data.DataFrame[]);
      const errors = [...packets.values()].flatMap((one) => one.errors ?? []);
      return {
        request,
        timeRange: request.range,
        state: errors.length > 0 ? data.LoadingState.Error : (packet.state ?? data.LoadingState.Done),
        errors,
        series: all.filter((frame) => !isAnnotation(frame)),
        annotations: all.filter(isAnnotation),
      };
    })
  );
}

/** setServices does what app.ts does at Grafana's start, with the parts that the plugin and scenes use. */
export function setServices() {
  // Grafana 12 adds methods to arrays, which its own packages call.
  (data as { patchArrayVectorProrotypeMethods?: () => void }).patchArrayVectorProrotypeMethods?.();

  // The server sends its version in pkg/api/frontendsettings.go. It decides how scenes passes a dashboard to a query.
  runtime.config.buildInfo.version = version;

  const backend = { fetch: (request: runtime.BackendSrvRequest) => rx.defer(() => send(request)) };
  runtime.setBackendSrv(backend as unknown as runtime.BackendSrv);
  runtime.setTemplateSrv({ replace } as runtime.TemplateSrv);
  runtime.setAppEvents(new data.EventBusSrv());
  runtime.setRunRequest(runRequest);
  const live = { getConnectionState: () => isLiveConnected.asObservable(), getDataStream };
  runtime.setGrafanaLiveSrv(live as runtime.GrafanaLiveSrv);
}

// features/plugins/datasource_srv.ts
export function setDataSource(source: Source) {
  const get = (ref?: { uid?: string }) => Promise.resolve(ref?.uid === mixed.uid ? mix(source) : source);
  runtime.setDataSourceSrv({ get, getInstanceSettings: () => settings } as unknown as runtime.DataSourceSrv);
}
