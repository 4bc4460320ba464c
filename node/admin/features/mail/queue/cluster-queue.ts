/**
 * Waiting mails of all gateways: lists put together, and each act done where the mail is. A whole id that is known here is
 * this gateway's business alone.
 *
 * Errors: AdminRefusal of whoever has the mail; `unavailable` when that gateway gave no answer in time: the act may have been
 * done all the same, and asked for again it is done once.
 */

import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { OtherGateways } from '#node/admin/server/api/other-gateways.ts';
import { meantBy } from '#node/admin/server/api/short-id.ts';
import { PEER_ACTION_TIMEOUT_MS, PEER_QUERY_TIMEOUT_MS } from '#node/cluster/peer/others-wire.ts';
import { sumOf } from '#node/storage/queue/queue-command.ts';
import { isHeldAct, NOT_HELD, NOT_QUEUED, type OwnWaiting, type WaitingPart } from './local-queue.ts';
import type { NamedList } from './pagination.ts';
import { fittingRows, joinedHolds } from './quarantined-messages.ts';
import { type WaitingAnswer, type WaitingQuestion, waitingAnswerSchema } from './queue-protocol.ts';
import type { ActEnd, Gaps, HeldList, QueuedList, QueuePort } from './queue-types.ts';
import { joinedQueues } from './queued-messages.ts';

const EARLIER_ROWS_MAX = 500;
const ACTS_AT_ONCE = 25; // Each waits for its outcome, about half a second.

/** null: no answer. */
export type AskWaiting = (node: string, question: string, withinMs: number) => Promise<string | null>;

type ListQuestion = Extract<WaitingQuestion, { ask: 'held' | 'queued' }>;

interface Told {
  readonly name: string;
  readonly answer: WaitingAnswer | null;
  /** False: its oldest mails, whatever page was asked for. */
  readonly isPage: boolean;
}

/** `node` null: here. */
interface Place extends WaitingPart {
  readonly node: string | null;
  readonly gateway: string;
}

export function allWaiting(
  own: OwnWaiting,
  gateways: OtherGateways,
  askWaiting: AskWaiting,
): Omit<QueuePort, 'digest' | 'setDigest'> {
  async function askAll(question: WaitingQuestion, withinMs = PEER_QUERY_TIMEOUT_MS) {
    const told = await gateways.ask((node) => askWaiting(node, JSON.stringify(question), withinMs));
    return told.map(({ node, name, answer }) => ({ node, name, answer: readAnswer(answer) }));
  }

  /** A gateway of an earlier version knows neither orders nor pages, and refuses them: it is asked for all that it gives. */
  async function askLists({ ask, question }: ListQuestion, usualOrder: string): Promise<Told[]> {
    const { order = usualOrder, after, ...filters } = question;
    const askFor = (node: string, wish: object): Promise<string | null> =>
      askWaiting(node, JSON.stringify({ ask, question: { ...filters, ...wish } }), PEER_QUERY_TIMEOUT_MS);
    const askedTwice = new Set<string>();
    const told = await gateways.ask(async (node) => {
      const page = await askFor(node, { order, after });
      if (page === null) askedTwice.add(node);
      return page ?? askFor(node, { limit: EARLIER_ROWS_MAX });
    });
    return told.map(({ node, name, answer }) => ({
      name,
      answer: readAnswer(answer),
      isPage: !askedTwice.has(node),
    }));
  }

  function gathered<List extends HeldList | QueuedList>(
    here: List,
    told: readonly Told[],
    listIn: (answer: WaitingAnswer) => List | null,
  ): Gaps & { lists: NamedList<List>[] } {
    const lists = [{ name: gateways.isAlone ? '' : gateways.self().name, list: here }];
    const [silent, partial]: [string[], string[]] = [[], []];
    for (const { name, answer, isPage } of told) {
      const list = answer && listIn(answer);
      if (list === null) silent.push(name);
      else lists.push({ name, list: isPage ? list : { ...list, next: null } });
      if (list && !isPage && list.total > list.rows.length) partial.push(name);
    }
    return { lists, silent, partial };
  }

  async function placeOf(where: 'queued' | 'held', typed: string): Promise<Place> {
    const here = own.candidates(where, typed).map((part): Place => ({ ...part, node: null, gateway: '' }));
    const none = where === 'held' ? NOT_HELD : NOT_QUEUED;
    if (gateways.isAlone || here.some(({ id }) => id === typed)) return meantBy(typed, here, none);
    const told = await askAll({ ask: 'candidates', where, typed });
    const there = told.flatMap(({ node, name, answer }) =>
      answer && 'candidates' in answer
        ? answer.candidates.map((part): Place => ({ ...part, node, gateway: name }))
        : [],
    );
    const silent = told.filter(({ answer }) => answer === null).map(({ name }) => name);
    const missing = silent.length > 0 ? ` No answer from: ${silent.join(', ')}.` : '';
    return meantBy(typed, [...here, ...there], none + missing);
  }

  /** There, by its whole id. */
  async function askPlace({ node, gateway }: Place, question: WaitingQuestion): Promise<WaitingAnswer> {
    const answer = readAnswer(await askWaiting(node ?? '', JSON.stringify(question), PEER_ACTION_TIMEOUT_MS));
    if (answer === null)
      throw new AdminRefusal(
        'unavailable',
        `The mail is on ${gateway}, which gave no answer. Look in a moment whether it was done.`,
      );
    if ('refused' in answer) throw new AdminRefusal(answer.refused, `${gateway}: ${answer.message}`);
    return answer;
  }

  const act: QueuePort['act'] = async (request, by) => {
    const place = await placeOf(isHeldAct(request.act) ? 'held' : 'queued', request.id);
    const whole = { ...request, id: place.id };
    if (place.node === null) return own.act(whole, by);
    const answer = await askPlace(place, { ask: 'act', request: whole, by });
    return 'done' in answer ? answer.outcome : undefined;
  };

  return {
    list: () => own.list(),
    explainRoute: async (address) => own.explainRoute(address),
    async queuedEverywhere({ isHereOnly, ...question }) {
      const told = isHereOnly ? [] : await askLists({ ask: 'queued', question }, 'queuedAtMs');
      const { lists, ...gaps } = gathered(await own.queued(question), told, (answer) =>
        'queued' in answer ? answer.queued : null,
      );
      return { ...joinedQueues(lists, question), ...gaps };
    },
    async actOnDomain(request, by) {
      await own.recordForDomain(request, by);
      const [here, told] = await Promise.all([
        own.obeyForDomain(request, by),
        askAll({ ask: 'domain-act', request, by }, PEER_ACTION_TIMEOUT_MS),
      ]);
      const results = [{ name: gateways.self().name, messages: here }];
      const silent: string[] = [];
      for (const { name, answer } of told) {
        if (answer && 'done' in answer) results.push({ name, messages: answer.messages ?? null });
        else silent.push(name);
      }
      const unconfirmed = results.flatMap(({ name, messages }) => (messages === null ? [name] : []));
      return { messages: sumOf(results.flatMap(({ messages }) => messages ?? [])), unconfirmed, silent };
    },
    held: async () => own.held(),
    async heldEverywhere({ isHereOnly, ...question }) {
      const told = isHereOnly ? [] : await askLists({ ask: 'held', question }, 'heldAtMs');
      const { lists, ...gaps } = gathered(fittingRows(own.held(), question), told, (answer) =>
        'held' in answer ? answer.held : null,
      );
      return { ...joinedHolds(lists, question), ...gaps };
    },
    async outline(typed) {
      const place = await placeOf('held', typed);
      if (place.node === null) return own.outline(place.id);
      const answer = await askPlace(place, { ask: 'outline', holdId: place.id });
      if (!('outline' in answer)) throw new Error('an answer to another question');
      return answer.outline;
    },
    act,
    async actOnMany({ ids, ...request }, by) {
      const actOn = (id: string): Promise<ActEnd> => {
        // Two parts of one mail are recorded in the same stream: each is a request of its own.
        const one: Actor = { ...by, requestId: `${by.requestId}|${id}` };
        return act({ ...request, id }, one).then(
          (outcome) => ({ id, problem: null, ...(outcome && { outcome }) }),
          // Also a fault: whoever asked has to learn what was done to the others.
          (error: Error) => ({ id, problem: error.message }),
        );
      };
      const ends: ActEnd[] = [];
      const open = [...new Set(ids)];
      while (open.length > 0) ends.push(...(await Promise.all(open.splice(0, ACTS_AT_ONCE).map(actOn))));
      return ends;
    },
  };
}

/** null: none, or one of another version. */
function readAnswer(text: string | null): WaitingAnswer | null {
  try {
    return text === null ? null : waitingAnswerSchema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}
