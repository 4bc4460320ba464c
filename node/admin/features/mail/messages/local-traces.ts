/**
 * The traces that lie on this gateway: its own, and the copies of other gateways' that it keeps for them. Answers the
 * questions of trace-query.ts from an index each.
 */

import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { HeldRecords } from '#node/admin/features/policy/records/local-records.ts';
import { readSeenAuthorities } from '#node/pki/validation/untrusted-authorities.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { IsOurs } from './flow-counts.ts';
import { type FlowTally, openFlowTally } from './flow-tally.ts';
import { openTraceIndex, type TraceIndex } from './trace-index.ts';
import type { TraceAnswer, TraceAnswerSource, TraceQuestion } from './trace-query.ts';

const OWNER = /^[a-z0-9-]{1,80}$/;

export interface HeldTraces {
  /** Of this gateway's own mails. */
  readonly flow: FlowTally;
  answer(question: TraceQuestion): Promise<TraceAnswer>;
  close(): Promise<void>;
}

export async function heldTraces(
  layout: Layout,
  log: Log,
  records: HeldRecords,
  isOurs: IsOurs,
  keptDays?: number,
): Promise<HeldTraces> {
  const flow = openFlowTally(layout, log, isOurs);
  const folders = { journals: layout.trace, index: join(layout.web, 'trace-index') };
  const own = await openTraceIndex(folders, log, keptDays);
  const copies = new Map<string, Promise<TraceIndex>>();
  const indexOf = (owner: string): string => join(layout.web, 'trace-copies', owner);

  /** Copies come and go while this process runs; an index goes with its journals. */
  async function copied(): Promise<[string, TraceIndex][]> {
    const owners = namesIn(layout.traceCopies).filter((name) => OWNER.test(name));
    for (const owner of owners) {
      const journals = join(layout.traceCopies, owner);
      if (!copies.has(owner))
        copies.set(owner, openTraceIndex({ journals, index: indexOf(owner) }, log, keptDays));
    }
    for (const [owner, index] of copies) {
      if (owners.includes(owner)) continue;
      copies.delete(owner);
      await (await index).close();
      rmSync(indexOf(owner), { recursive: true, force: true });
    }
    return Promise.all(
      [...copies].map(async ([owner, index]): Promise<[string, TraceIndex]> => [owner, await index]),
    );
  }

  return {
    flow,
    async answer(question) {
      if (question.ask === 'flow') return onlyOwn({ flow: await flow.steps(question) });
      if (question.ask === 'authorities') {
        return onlyOwn({ authorities: readSeenAuthorities(layout) });
      }
      if (question.ask === 'decisions') return onlyOwn({ records: await records.of(question) });
      if (question.ask === 'try-draft') return onlyOwn({ tried: await records.tryDraft(question) });
      const sources = [[null, own] as const, ...(await copied())];
      return { sources: await Promise.all(sources.map(([of, index]) => answerFrom(of, index, question))) };
    },
    async close() {
      await flow.close();
      for (const index of [own, ...copies.values()]) await (await index).close();
    },
  };
}

const onlyOwn = (told: Partial<TraceAnswerSource>): TraceAnswer => ({
  sources: [{ of: null, moments: [], next: null, mails: [], ...told }],
});

async function answerFrom(
  of: string | null,
  index: TraceIndex,
  question: Extract<TraceQuestion, { ask: 'find' | 'parts' }>,
): Promise<TraceAnswerSource> {
  switch (question.ask) {
    case 'find': {
      const { moments, next } = await index.find(question);
      return { of, moments: [...moments], next, mails: [] };
    }
    case 'parts':
      return { of, moments: [], next: null, mails: [...(await index.parts(question.spoolIds))] };
  }
}

function namesIn(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder) : [];
}
