/** Everything that `send` derives from `send.routes`. It is replaced as a whole when the routes change. */
import {
  createRouter,
  findOwnListener,
  type RouteRow,
  type Router,
} from '#node/mail/routing/mailer-table.ts';
import { createRetryPolicyLookup, type RetryPolicyLookup } from '#node/mail/routing/retry-policy.ts';
import { withStoredPasswords } from '#node/platform/config/route-passwords.ts';
import type { Settings } from '#node/platform/config/settings.ts';

export interface RouteTable {
  readonly rows: readonly RouteRow[];
  readonly router: Router;
  readonly getRetryPolicy: RetryPolicyLookup;
  /** The longest interval in any retry schedule. */
  readonly longestWaitMs: number;
}

export function createRouteTable(settings: Settings): RouteTable {
  const { send, receive } = settings;
  const rows = withStoredPasswords(settings);
  return {
    rows,
    router: createRouter(rows, findOwnListener(receive)),
    getRetryPolicy: createRetryPolicyLookup({ ...send, routes: rows }),
    longestWaitMs: Math.max(...[send, ...rows].flatMap(({ retryAfterMs = [] }) => retryAfterMs)),
  };
}
