/**
 * Holds encrypted requests in memory until a gateway responds. Each request goes to one gateway, at most once.
 * A `box` is an encrypted request or response.
 */
import { randomBytes } from 'node:crypto';
import {
  type RelayCall,
  type RelayedResponse,
  sealedBoxSchema,
} from '#node/partners/webmail/protocol/gateway-request.ts';
import { POLL_TIMEOUT_MS } from '#node/partners/webmail/protocol/poll.ts';

const RESPONSE_TIMEOUT_MS = 20_000;
/** A gateway that has not begun a poll for this long is no longer connected. */
const SILENCE_MS_MAX = POLL_TIMEOUT_MS + 10_000;
const PENDING_MAX = 200;

export interface RequestRelay extends RelayCall {
  /** Records that this gateway is ready to respond to requests. */
  recordPoll(gateway: string): void;
  /** Assigns to this gateway the requests that it may take and that no other has been given, and returns them. */
  take(gateway: string): { readonly id: string; readonly box: string }[];
  hasNew(gateway: string): boolean;
  respond(id: string, box: string): void;
  /** Calls `notify` for each new request. Returns a function that unsubscribes. */
  onRequest(notify: () => void): () => void;
}

interface PendingRequest {
  readonly box: string;
  readonly askedGateways: ReadonlySet<string>;
  /** Null until one has taken it. */
  gateway: string | null;
  finish(response: RelayedResponse | null): void;
}

export function createRequestRelay(
  isGatewayConnected: () => boolean,
  nowMs = (): number => performance.now(),
): RequestRelay {
  const pending = new Map<string, PendingRequest>();
  const polledAtMs = new Map<string, number>();
  const listeners = new Set<() => void>();

  const listAvailable = (gateway: string): [string, PendingRequest][] =>
    [...pending].filter(([, request]) => request.gateway === null && !request.askedGateways.has(gateway));

  function listConnectedGateways(): string[] {
    for (const [gateway, atMs] of polledAtMs) if (nowMs() - atMs > SILENCE_MS_MAX) polledAtMs.delete(gateway);
    return [...polledAtMs.keys()];
  }

  return {
    relay({ box, askedGateways = [] }) {
      const isAccepted = pending.size < PENDING_MAX && sealedBoxSchema.safeParse(box).success;
      if (!isAccepted || !isGatewayConnected()) return Promise.resolve(null);
      return new Promise((resolve) => {
        const id = randomBytes(16).toString('hex');
        const finish = (response: RelayedResponse | null): void => {
          clearTimeout(timer);
          pending.delete(id);
          resolve(response);
        };
        pending.set(id, { box, askedGateways: new Set(askedGateways), gateway: null, finish });
        const timer = setTimeout(finish, RESPONSE_TIMEOUT_MS, null).unref();
        for (const notify of listeners) notify();
      });
    },
    recordPoll: (gateway) => void polledAtMs.set(gateway, nowMs()),
    take(gateway) {
      const requests = listAvailable(gateway);
      for (const [, request] of requests) request.gateway = gateway;
      return requests.map(([id, { box }]) => ({ id, box }));
    },
    hasNew: (gateway) => listAvailable(gateway).length > 0,
    respond(id, box) {
      const request = pending.get(id);
      if (!request?.gateway) return;
      const { gateway, askedGateways } = request;
      const isLast = listConnectedGateways().every((other) => other === gateway || askedGateways.has(other));
      request.finish({ box, gateway, isLast });
    },
    onRequest(notify) {
      listeners.add(notify);
      return () => listeners.delete(notify);
    },
  };
}
