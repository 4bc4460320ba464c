/** Holds encrypted requests in memory until a gateway responds. Each request goes to one gateway, at most once.
 * A `box` is an encrypted request or response. */
import { randomBytes } from 'node:crypto';
import { type RelayCall, sealedBoxSchema } from '#node/partners/webmail/protocol/gateway-request.ts';

const RESPONSE_TIMEOUT_MS = 20_000;
/** Standby gateways (those without a majority) are rare, so a request for one times out early. */
const STANDBY_TIMEOUT_MS = 5_000;
const PENDING_MAX = 200;

export interface RequestRelay extends RelayCall {
  /** Returns the requests that no gateway has been given yet. `isStandby`: the gateway has no majority. */
  take(isStandby: boolean): { readonly id: string; readonly box: string }[];
  hasNew(isStandby: boolean): boolean;
  respond(id: string, box: string): void;
  /** Calls `notify` for each new request. Returns a function that unsubscribes. */
  onRequest(notify: () => void): () => void;
}

export function createRequestRelay(isGatewayConnected: () => boolean): RequestRelay {
  const pending = new Map<string, (response: string | null) => void>();
  const unassigned = new Map<string, { readonly box: string; readonly forStandby: boolean }>();
  const listeners = new Set<() => void>();
  const listUnassigned = (isStandby: boolean) =>
    [...unassigned].filter(([, { forStandby }]) => isStandby || !forStandby);
  return {
    relay({ box, forStandby = false }) {
      const isAccepted = pending.size < PENDING_MAX && sealedBoxSchema.safeParse(box).success;
      if (!isAccepted || !isGatewayConnected()) return Promise.resolve(null);
      return new Promise((resolve) => {
        const id = randomBytes(16).toString('hex');
        const finish = (response: string | null): void => {
          clearTimeout(timer);
          pending.delete(id);
          unassigned.delete(id);
          resolve(response);
        };
        const timer = setTimeout(finish, RESPONSE_TIMEOUT_MS, null).unref();
        pending.set(id, finish);
        unassigned.set(id, { box, forStandby });
        if (forStandby)
          setTimeout(() => {
            if (unassigned.has(id)) finish(null);
          }, STANDBY_TIMEOUT_MS).unref();
        for (const notify of listeners) notify();
      });
    },
    take(isStandby) {
      const requests = listUnassigned(isStandby).map(([id, { box }]) => ({ id, box }));
      for (const { id } of requests) unassigned.delete(id);
      return requests;
    },
    hasNew: (isStandby) => listUnassigned(isStandby).length > 0,
    respond: (id, box) => pending.get(id)?.(box),
    onRequest(notify) {
      listeners.add(notify);
      return () => listeners.delete(notify);
    },
  };
}
