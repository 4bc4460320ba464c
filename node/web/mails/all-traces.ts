/**
 * One search in the traces of all gateways: rows merged by time, each with the gateways it was on, and which gateways gave
 * no answer.
 *
 * A mail that was taken over is in the journals of two gateways, so its rows are made of what all know of it: each
 * gateway first names the mails that fit, then all are asked what they know of those. A page ends where the first
 * gateway's page ends; a mail has its place at the earliest moment that is known of it, so that no page shows it again.
 */

import { type FlowQuestion, type FlowRow, flowRows, HOUR_MS } from './flow-steps.ts';
import { type PlainAnswer, plainAnswer } from './plain-answer.ts';
import { type TimelineEntry, timelineOf } from './timeline.ts';
import { type MailRow, type MailTrace, rowOf } from './trace-model.ts';
import type { TraceAnswerSource, TraceQuestion } from './trace-question.ts';
import { type MailParts, mergedParts, NO_PARTS } from './trace-records.ts';
import type { TraceSearch } from './trace-search.ts';
import { idOf, momentOf, traceOf } from './trace-story.ts';

/** A gateway that a mail was on. */
export interface TraceOrigin {
  readonly name: string;
  /** It gave no answer: this is from the copy on another one. */
  readonly isCopy: boolean;
}

/** A gateway that gave no answer. */
export interface SilentGateway {
  readonly name: string;
  /** Its mails are found all the same, as far as they were copied. */
  readonly hasCopy: boolean;
}

interface Origins {
  /** Empty on a gateway on its own. */
  readonly gateways: readonly TraceOrigin[];
}

export interface MailPage {
  readonly rows: readonly (MailRow & Origins)[];
  readonly next: string | null;
  readonly silent: readonly SilentGateway[];
}

interface Told {
  readonly timeline: readonly TimelineEntry[];
  /** Why it left as it did: of each recipient of the decision, in its order. */
  readonly answers: readonly PlainAnswer[];
}

export interface MailStory {
  readonly mail: (MailTrace & Origins & Told) | null;
  readonly silent: readonly SilentGateway[];
}

export interface MailFlow {
  readonly stepMs: number;
  readonly rows: readonly FlowRow[];
  /** The gateways whose mails are missing in it. */
  readonly silent: readonly string[];
}

export interface AllTraces {
  search(request: TraceSearch): Promise<MailPage>;
  get(spoolId: string): Promise<MailStory>;
  flow(question: FlowQuestion): Promise<MailFlow>;
}

/** What one gateway answered; null: nothing, in the time it had. */
export interface GatewayAnswer {
  readonly node: string;
  readonly name: string;
  readonly sources: readonly TraceAnswerSource[] | null;
}

/**
 * Asks this gateway and all others, within a bounded time: `withinMs` for what takes longer than a look into an index. One
 * answer alone: a gateway on its own.
 */
export type AskGateways = (question: TraceQuestion, withinMs?: number) => Promise<readonly GatewayAnswer[]>;

interface Source {
  readonly origin: TraceOrigin;
  readonly answer: TraceAnswerSource;
}

/** For a reader who does not see everything. */
export interface TraceView {
  /** What he sees of a mail; null: nothing. */
  of(mail: MailParts): MailParts | null;
  isFoundBy(request: TraceSearch, spoolId: string, seen: MailParts): boolean;
}

const WHOLE: TraceView = { of: (mail) => mail, isFoundBy: () => true };

/** Of all mails: it knows no organisations. */
async function flowOf(ask: AskGateways, question: FlowQuestion): Promise<MailFlow> {
  const answers = (await ask(question)).map(({ name, sources }) => ({ name, steps: sources?.[0]?.flow }));
  return {
    stepMs: question.stepHours * HOUR_MS,
    rows: flowRows(
      question,
      answers.map(({ steps = [] }) => steps),
    ),
    silent: answers.filter(({ steps }) => steps === undefined).map(({ name }) => name),
  };
}

export function allTraces(ask: AskGateways, view: TraceView = WHOLE): AllTraces {
  return {
    async search(request) {
      const found = chosen(await ask({ ask: 'find', ...request }));
      const moments = [...new Set(found.sources.flatMap(({ answer }) => answer.moments))].sort().reverse();
      const ends = found.sources.flatMap(({ answer }) => answer.next ?? []);
      const last = moments[request.limit - 1];
      if (moments.length > request.limit && last !== undefined) ends.push(last);
      const end = ends.sort().at(-1) ?? null;
      const ids = [...new Set(moments.filter((moment) => end === null || moment >= end).map(idOf))];
      if (ids.length === 0) return { rows: [], next: end, silent: found.silent };
      const known = chosen(await ask({ ask: 'parts', spoolIds: ids }));
      const rows = ids.flatMap((id) => {
        const { parts, gateways } = told(known, id);
        const moment = momentOf(parts, id);
        const isHere =
          (end === null || moment >= end) && (request.before === null || moment < request.before);
        const seen = view.of(parts);
        if (seen === null || !view.isFoundBy(request, id, seen)) return [];
        const row = rowOf(traceOf(id, seen));
        const fits = request.state === null || row.state === request.state;
        return isHere && fits ? [{ moment, row: { ...row, gateways } }] : [];
      });
      rows.sort((a, b) => (a.moment < b.moment ? 1 : -1));
      return { rows: rows.map(({ row }) => row), next: end, silent: known.silent };
    },
    flow: (question) => flowOf(ask, question),
    async get(spoolId) {
      const known = chosen(await ask({ ask: 'parts', spoolIds: [spoolId] }));
      const { parts, gateways, isKnown } = told(known, spoolId);
      const seen = isKnown ? view.of(parts) : null;
      if (!seen) return { mail: null, silent: known.silent };
      const mail = traceOf(spoolId, seen);
      const answers = mail.decision?.recipients.map(plainAnswer) ?? [];
      return { mail: { ...mail, timeline: timelineOf(seen), answers, gateways }, silent: known.silent };
    },
  };
}

interface Chosen {
  readonly sources: readonly Source[];
  readonly silent: readonly SilentGateway[];
  readonly isAlone: boolean;
}

/** Of each gateway its own answer; of one that gave none, the copies that others have. */
function chosen(answers: readonly GatewayAnswer[]): Chosen {
  const sources: Source[] = [];
  const copied = new Set<string>();
  const names = new Map(answers.map(({ node, name }) => [node, name]));
  const present = new Set(answers.filter((one) => one.sources !== null).map(({ node }) => node));
  for (const { node, name, sources: told } of answers) {
    for (const answer of told ?? []) {
      const of = answer.of ?? node;
      if (answer.of !== null && present.has(of)) continue;
      if (answer.of !== null) copied.add(of);
      // A gateway that was removed has no name any more.
      const origin = { name: answer.of === null ? name : (names.get(of) ?? of), isCopy: answer.of !== null };
      sources.push({ origin, answer });
    }
  }
  const silent = answers
    .filter((one) => one.sources === null)
    .map(({ node, name }) => ({ name, hasCopy: copied.has(node) }));
  return { sources, silent, isAlone: answers.length === 1 };
}

function told(
  { sources, isAlone }: Chosen,
  spoolId: string,
): { parts: MailParts; gateways: TraceOrigin[]; isKnown: boolean } {
  let parts = NO_PARTS;
  const origins = new Map<string, TraceOrigin>();
  for (const { origin, answer } of sources) {
    const mail = answer.mails.find((one) => one.spoolId === spoolId);
    if (!mail) continue;
    parts = mergedParts(parts, mail.parts);
    origins.set(origin.name, origin);
  }
  const gateways = isAlone ? [] : [...origins.values()];
  return { parts, gateways, isKnown: origins.size > 0 };
}
