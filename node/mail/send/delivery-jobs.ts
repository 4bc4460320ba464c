/** What a round does when a destination has a connection for it: read the mail, ask the fence, carry, say what came of it. */

import { Readable } from 'node:stream';
import type { DeliveryFence } from '#node/cluster/shadow/delivery-fence.ts';
import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import { type Answer, ownAnswer } from '#node/mail/smtp-client/delivery-result.ts';
import { HANDSHAKE_FAILED } from '#node/mail/smtp-client/session-error.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { QueuedForWebmail } from '#node/storage/queue/queue-header.ts';
import { SealedFileError } from '#node/storage/spool/sealed-file.ts';
import { spoolIdIn } from '#node/storage/spool/spool-id.ts';
import { isCalledOff, type Round, recipientAt } from './attempts/attempt.ts';
import { carryMail } from './attempts/transmit.ts';
import type { Job, Turn } from './destinations/destination.ts';
import type { OpenBox } from './queue/queue-key.ts';
import { type OpenMail, openMail } from './queue/queued-message.ts';
import type { Settlement } from './settlement.ts';

const HELD_BYTES_MAX = 32 * 1024 * 1024; // Contents of waiting mails; beyond it they are read again at their turn.
export const DAMAGED = 'queued mail is damaged';
/** Another gateway delivers the message. */
const TAKEN_OVER = { act: 'delete', by: 'cluster' } as const;

/** A queue id that no mail line has made stands for itself. */
export const spoolIdOf = (queueId: string): string => spoolIdIn(queueId) ?? queueId;

export interface RoundJobPorts {
  readonly settlement: Settlement;
  readonly fence: DeliveryFence;
  readonly openBox: OpenBox;
  readonly pathOf: (queueId: string) => string;
  readonly now: () => number;
  readonly log: Log;
  /** One job of the round is over when `answered` is. */
  readonly finish: (round: Round, answered: Promise<void>) => void;
  /** This destination could not be reached. */
  readonly onUnreachable: (key: string) => void;
}

export interface RoundJobs {
  /** May the content stay in memory till its turn? */
  mayKeep(bytes: number): boolean;
  /** `kept`: the content, counted from here on; null: it is read at its turn. */
  jobOf(
    round: Round,
    indices: readonly number[],
    kept: OpenMail | null,
    spec: Pick<DestinationSpec, 'key' | 'tenant'>,
  ): Job;
}

/** The recipients of one job, by their index in the envelope. */
interface Progress {
  /** The current server has not answered for them yet. */
  readonly open: Set<number>;
  /** The current server has deferred them. */
  readonly deferred: Map<number, Answer>;
}

type JobEnd = Awaited<ReturnType<Job['run']>>;

/** A hosted domain that DNS has no usable server for lacks its route; bouncing would lose its users' mail. */
function untilRouted({ header }: Round, answer: Answer): Answer {
  if (header.zone !== 'inside' || header.kind !== 'mail' || answer.status !== '5.1.2') return answer;
  return ownAnswer('later', '4.4.4', `no route for this domain in the mailer table: ${answer.text}`);
}

export function roundJobs(ports: RoundJobPorts): RoundJobs {
  const { settlement, fence, finish, log } = ports;
  let heldBytes = 0;

  function jobOf(
    round: Round,
    indices: readonly number[],
    kept: OpenMail | null,
    { key, tenant }: Pick<DestinationSpec, 'key' | 'tenant'>,
  ): Job {
    heldBytes += kept?.heldBytes ?? 0;
    const release = (): void => {
      heldBytes -= kept?.heldBytes ?? 0;
    };
    const spoolId = spoolIdOf(round.queueId);
    const progress: Progress = { open: new Set(indices), deferred: new Map() };
    return {
      mayRun: () => fence.verdict(spoolId) !== 'wait',
      failedHandshake: indices.some((index) => round.recipients[index]?.answer.startsWith(HANDSHAKE_FAILED)),
      async run(turn) {
        const verdict = fence.verdict(spoolId);
        if (verdict === 'doubtful') fence.countDoubtful();
        if (verdict === 'drop') round.cancellations = [TAKEN_OVER];
        if (isCalledOff(round)) finish(round, Promise.resolve());
        else {
          const end = await deliver(round, progress, kept, turn, tenant);
          if (end !== 'done') return end;
        }
        release();
        return 'done';
      },
      withdrawn() {
        release();
        finish(round, Promise.resolve());
      },
      unreachable(given, untilMs) {
        release();
        const answer = untilRouted(round, given);
        if (answer.outcome === 'later') {
          round.unreachable = { key, untilMs };
          ports.onUnreachable(key);
        }
        const left = [...progress.open];
        const answers = left.map(() => answer);
        finish(round, settlement.answered(round, left, answers, null));
      },
    };
  }

  async function deliver(
    round: Round,
    progress: Progress,
    kept: OpenMail | null,
    turn: Turn,
    tenant: DestinationSpec['tenant'],
  ): Promise<JobEnd> {
    const mail = kept ?? (await reopen(round));
    if (mail === 'later') {
      const left = [...progress.open];
      const answers = left.map(() => ownAnswer('later', '4.3.0', 'queued mail cannot be read now'));
      finish(round, settlement.answered(round, left, answers, null));
      return 'done';
    }
    const { webmail } = round.header;
    const told = mail && tenant ? withPrefix(mail, tenant.front(round.header)) : mail;
    const sent = told && webmail ? packedMail(told, webmail) : told;
    const end = sent === null ? 'unreadable' : await carry(round, progress, turn, sent);
    if (end === 'unreadable') {
      round.unreadable = true;
      round.lastAnswer = DAMAGED;
      log.error({ queueId: round.queueId }, 'queued mail is damaged, held');
      finish(round, Promise.resolve());
      return 'done';
    }
    return end;
  }

  async function carry(
    round: Round,
    { open, deferred }: Progress,
    { link, isFresh, heard, triesNext }: Turn,
    mail: OpenMail,
  ): Promise<JobEnd | 'unreadable'> {
    const indices = [...open];
    const recipients = indices.map((index) => recipientAt(round, index));
    let last = Promise.resolve(); // The link goes on with the next mail while the end of this one is marked.
    let goesOn = false;
    const end = await carryMail(link, isFresh, mail, recipients, async (places, answers, more) => {
      const settled = places.map((place) => indices[place] as number);
      heard(answers);
      for (const [n, index] of settled.entries()) {
        open.delete(index);
        if (answers[n]?.outcome === 'later') deferred.set(index, answers[n]);
      }
      goesOn = !more && deferred.size > 0 && !isCalledOff(round) && triesNext([...deferred.values()]);
      const marked = settlement.answered(round, settled, answers, link, more || goesOn);
      if (more || goesOn) await marked;
      else last = marked;
    });
    mail.close();
    if (goesOn) {
      for (const index of deferred.keys()) open.add(index);
      deferred.clear();
      return 'next';
    }
    if (end === 'done') finish(round, last);
    return end;
  }

  /** null: damaged; `later`: out of descriptors, a bad disk. */
  async function reopen({ queueId }: Round): Promise<OpenMail | 'later' | null> {
    try {
      return await openMail(ports.pathOf(queueId), ports.openBox);
    } catch (error) {
      if (error instanceof SealedFileError) return null;
      log.error({ queueId, error: (error as Error).message }, 'queued mail cannot be opened');
      return 'later';
    }
  }

  return { mayKeep: (bytes) => heldBytes + bytes <= HELD_BYTES_MAX, jobOf };
}

/** The form that a webmail server takes: length and JSON of the delivery, then the sealed message. The queued header fields stay here. */
function packedMail(mail: OpenMail, { delivery, headerBytes }: QueuedForWebmail): OpenMail {
  const json = Buffer.from(JSON.stringify(delivery));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(json.length);
  return withPrefix(mail, Buffer.concat([length, json]), headerBytes);
}

/** The message with `prefix` in place of its first `skipBytes`. */
function withPrefix(mail: OpenMail, prefix: Buffer, skipBytes = 0): OpenMail {
  const growth = prefix.length - skipBytes;
  async function* pieces(content: Readable): AsyncGenerator<Uint8Array> {
    yield prefix;
    let toSkip = skipBytes;
    for await (const piece of content as AsyncIterable<Buffer>) {
      const rest = piece.subarray(Math.min(toSkip, piece.length));
      toSkip -= piece.length - rest.length;
      if (rest.length > 0) yield rest;
    }
  }
  return {
    ...mail,
    facts: { ...mail.facts, sizeBytes: mail.facts.sizeBytes + growth },
    sizeIn: (form) => mail.sizeIn(form) + growth,
    content(form) {
      const content = mail.content(form);
      if (Buffer.isBuffer(content)) return Buffer.concat([prefix, content.subarray(skipBytes)]);
      return Readable.from(pieces(content), { objectMode: false });
    },
  };
}
