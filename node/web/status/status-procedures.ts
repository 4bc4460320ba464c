/** Procedures about the gateway's health: what runs, what waits, what is wrong and what to do. */

import { read, router } from '#node/web/api/trpc.ts';
import type { StatusPort } from './status-port.ts';
import { toldAlarms } from './told-alarms.ts';

declare module '#node/web/api/context.ts' {
  interface AdminPorts {
    readonly status: StatusPort;
  }
}

export const statusProcedures = router({
  overview: read.query(async ({ ctx }) => {
    const status = await ctx.ports.status.status();
    return { status, alarms: toldAlarms(status, Date.now()), sessions: ctx.signIn.sessions.count() };
  }),
});
