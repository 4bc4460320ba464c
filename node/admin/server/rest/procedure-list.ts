/** The procedures of a router as plain facts. The only place that looks into tRPC's definitions. */
import type { AnyRouter } from '@trpc/server';
import type { z } from 'zod';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import type { ScopedProcedure } from './token-scope.ts';

export interface ListedProcedure extends ScopedProcedure {
  /** Null: it takes none. */
  readonly input: z.ZodType | null;
  /** With all checks of the page's way. Rejects with TRPCError. */
  call(context: AdminContext, input: unknown): Promise<unknown>;
}

interface Defined {
  (call: {
    path: string;
    type: string;
    ctx: AdminContext;
    getRawInput(): Promise<unknown>;
  }): Promise<unknown>;
  readonly _def: { type: string; meta?: { changes: boolean }; inputs: readonly z.ZodType[] };
}

export function procedureList(router: AnyRouter): ListedProcedure[] {
  return Object.entries(router._def.procedures as Record<string, Defined>).map(([name, procedure]) => {
    const { type, meta, inputs } = procedure._def;
    return {
      name,
      changes: meta?.changes ?? true,
      input: inputs[0] ?? null,
      call: (ctx, input) => procedure({ path: name, type, ctx, getRawInput: async () => input }),
    };
  });
}
