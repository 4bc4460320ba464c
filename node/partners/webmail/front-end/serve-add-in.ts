/**
 * Serves the mail add-in under its own host name (docs/development/adr/0030-mail-add-in.md). A gateway answers every
 * request to the API.
 */
import type { FastifyInstance } from 'fastify';
import { isolateAddInHost } from '#node/partners/add-in/isolate-host.ts';
import type { AddInBackend } from '#node/partners/add-in/port.ts';
import { type CallLimit, serveAddInApi } from '#node/partners/add-in/serve-api.ts';
import { serveAddInFiles } from '#node/partners/add-in/serve-files.ts';
import {
  ADD_IN_CODE,
  ADD_IN_PREVIEW,
  ADD_IN_STATUS,
  ADD_IN_TOKEN,
} from '#node/partners/webmail/protocol/add-in-requests.ts';
import { callGateway, type GatewayRequest } from '#node/partners/webmail/protocol/gateway-request.ts';
import { toNetworkKey } from '#node/platform/auth/lockout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { FrontEndParent } from './front-end-calls.ts';

/** A quarter of what the relay holds, so that a flood of these requests does not keep recipients from signing in. */
const PENDING_MAX = 50;
/** The button needs a response too, so one client must not take them all. A whole office may share an address. */
const PENDING_PER_NETWORK_MAX = 20;
const UNAVAILABLE = { error: 'unavailable' } as const;

export function serveAddIn(app: FastifyInstance, parent: FrontEndParent, log: Log): void {
  const backend = createRelayedBackend(parent);
  isolateAddInHost(app, { isAddInHost: (host) => parent.isAddInHost({ host }), isExclusive: true });
  serveAddInFiles(app, backend);
  serveAddInApi(app, backend, log, limitPendingCalls());
}

function limitPendingCalls(): CallLimit {
  /** The network of each pending call. */
  const pending: string[] = [];
  return async (peer, call) => {
    const network = toNetworkKey(peer);
    const ownCount = pending.filter((other) => other === network).length;
    if (pending.length >= PENDING_MAX || ownCount >= PENDING_PER_NETWORK_MAX) return UNAVAILABLE;
    pending.push(network);
    try {
      return await call();
    } finally {
      pending.splice(pending.indexOf(network), 1);
    }
  };
}

function createRelayedBackend(parent: FrontEndParent): AddInBackend {
  function relay<Params, Result>(request: GatewayRequest<Params, Result>) {
    return async (params: Params): Promise<Result | typeof UNAVAILABLE> => {
      const spoolKey = await parent.getSpoolKey({});
      const result = spoolKey === null ? null : await callGateway(parent, { spoolKey }, request, params);
      return result ?? UNAVAILABLE;
    };
  }

  return {
    addInSite: parent.addInSite,
    addInStatus: relay(ADD_IN_STATUS),
    addInCode: relay(ADD_IN_CODE),
    addInToken: relay(ADD_IN_TOKEN),
    addInPreview: relay(ADD_IN_PREVIEW),
  };
}
