/**
 * The mailboxes of a webmail server: rows in a LevelDB, sealed files beside it. All of it is closed to the server itself.
 *
 * What `keep…`, `merge…` and `choose` resolve for is on stable storage. A file is there before its row names it; one without a row
 * is found by the sweep (sweep.ts).
 * Errors: `StoreFull` when the disk is; `RowsDamaged` at the start; others are the machine's.
 */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import type { MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import { type ItemFiles, openItemFiles } from './item-files.ts';
import {
  type ItemRow,
  isNewer,
  isReadableBy,
  isRecalled,
  isUnread,
  keyMark,
  type MailboxRow,
  mergeItemRows,
  mergeMailboxRows,
} from './mailbox-rows.ts';
import { type Change, type Derived, RowStore } from './row-store.ts';

/** How long two servers may be apart and still agree on what is gone. */
const GONE_KEPT_MS = 30 * DAY_MS;
/** The same, of what would have stayed for ever. */
const GONE_FOREVER_MS = 400 * DAY_MS;
const TIME_DIGITS = 15;
/** The clock of letters (message-timers.ts) comes first: it tells who has to know. */
const LATE_MS = 3_600_000;

const mailboxKey = (mailbox: string): string => `mailbox/${mailbox}`;
const itemKey = (mailbox: string, name: string): string => `item/${mailbox}/${name}`;

export interface StoreCounts {
  readonly mailboxes: number;
  readonly items: number;
  readonly itemsBytes: number;
}

export interface DueItem {
  readonly mailbox: string;
  readonly row: ItemRow;
}

export class MailboxStore {
  readonly #rows: RowStore;
  readonly #files: ItemFiles;
  /** Items that are being written: the next one of the same name waits. */
  readonly #busy = new Map<string, Promise<unknown>>();

  private constructor(rows: RowStore, files: ItemFiles) {
    this.#rows = rows;
    this.#files = files;
  }

  /**
   * `onBroken` is called when nothing more can be written. Pending writes are never acknowledged, and the process must exit.
   */
  static async open(
    folder: string,
    freeBytesMin: number,
    onBroken: (error: Error) => void = endProcess,
  ): Promise<MailboxStore> {
    const files = await openItemFiles(folder, freeBytesMin);
    try {
      return new MailboxStore(await RowStore.open({ folder: join(folder, 'rows'), derive, onBroken }), files);
    } catch (error) {
      await files.close();
      throw error;
    }
  }

  /** Another one after a loss. */
  get id(): string {
    return this.#rows.id;
  }

  /** Null: there is none of this name. */
  async mailbox(mailbox: string): Promise<MailboxRow | null> {
    return (await this.#rows.get<MailboxRow>(mailboxKey(mailbox))) ?? null;
  }

  async putMailbox(record: MailboxRecord): Promise<void> {
    await this.mergeMailbox({ record, chosen: null });
  }

  /** The partner's own password. */
  async choose(mailbox: string, lock: PasswordLock, atMs: number): Promise<void> {
    const known = await this.mailbox(mailbox);
    if (known) await this.mergeMailbox({ record: known.record, chosen: { lock, atMs } });
  }

  /** A letter goes that nobody has read, since its reader has a new account with another key. */
  onUnreadable: (mailbox: string, message: ItemRow) => void = () => {};

  /** What lies there sealed to another key goes: nobody can read it any more. */
  async mergeMailbox(row: MailboxRow): Promise<void> {
    const { mailbox } = row.record;
    const { before, after } = await this.#rows.merge(mailboxKey(mailbox), row, mergeMailboxRows);
    if (before === undefined || before.record.publicKey === after.record.publicKey) return;
    for (const item of await this.#rows.below<ItemRow>(itemKey(mailbox, '')))
      if (!isReadableBy(after, item)) await this.dropUnreadable(mailbox, item);
  }

  /** Sealed to another key than that of its owner. */
  async dropUnreadable(mailbox: string, item: ItemRow): Promise<void> {
    if (item.goneAtMs !== undefined) return;
    if (isUnread(item) && !isRecalled(item)) this.onUnreadable(mailbox, item);
    await this.mergeItem(mailbox, { ...item, goneAtMs: Date.now() });
  }

  /** Those that are there, in no order. */
  async items(mailbox: string): Promise<ItemRow[]> {
    const owner = await this.mailbox(mailbox);
    const rows = await this.#rows.below<ItemRow>(itemKey(mailbox, ''));
    return rows.filter(
      (row) => row.goneAtMs === undefined && !isRecalled(row) && (owner === null || isReadableBy(owner, row)),
    );
  }

  /** Also one that is gone; null: there was none. */
  async item(mailbox: string, name: string): Promise<ItemRow | null> {
    return (await this.#rows.get<ItemRow>(itemKey(mailbox, name))) ?? null;
  }

  folderOf(mailbox: string): string {
    return this.#files.folderOf(mailbox);
  }

  /** Where its sealed octets are. */
  fileOf(mailbox: string, item: Pick<ItemRow, 'name' | 'version'>): string {
    return this.#files.pathOf(mailbox, item);
  }

  /** `content` is read to its end in any case. The same one again changes nothing. */
  async putItem(
    mailbox: string,
    given: Omit<ItemRow, 'sizeBytes'>,
    content: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const item = await this.#described(mailbox, given);
    const known = await this.item(mailbox, item.name);
    if (known && !this.isWanted(mailbox, known, { ...item, sizeBytes: 0 })) {
      for await (const _ of content);
      await this.mergeItem(mailbox, { ...item, sizeBytes: known.sizeBytes });
      return;
    }
    const draft = await this.#files.write(content);
    await this.#serialise(itemKey(mailbox, item.name), async () => {
      const row = { ...item, sizeBytes: draft.sizeBytes };
      const now = await this.item(mailbox, item.name);
      if (now && !this.isWanted(mailbox, now, row)) this.#files.drop(draft);
      else await this.#files.name(draft, mailbox, item);
      await this.mergeItem(mailbox, row);
    });
  }

  /** Whether the octets of `row` are needed here: they are newer, or those that were here are lost. */
  isWanted(mailbox: string, known: ItemRow | null, row: ItemRow): boolean {
    if (row.goneAtMs !== undefined || known?.goneAtMs !== undefined) return false;
    return known === null || isNewer(known, row) || !this.#files.exists(mailbox, known);
  }

  /** What is known of an item whose octets are here, or are not needed. */
  async mergeItem(mailbox: string, row: ItemRow): Promise<void> {
    const { before, after } = await this.#rows.merge(itemKey(mailbox, row.name), row, mergeItemRows);
    const isGone = after.goneAtMs !== undefined;
    for (const one of [before, row])
      if (one && (isGone || after.version !== one.version)) this.#files.remove(mailbox, one);
  }

  /** By what the row is at that very moment; gives what it is then. Null: there is none. */
  async changeItem(
    mailbox: string,
    name: string,
    change: (now: ItemRow) => ItemRow,
  ): Promise<ItemRow | null> {
    const known = await this.item(mailbox, name);
    if (!known) return null;
    const { after } = await this.#rows.merge(itemKey(mailbox, name), known, (now) => change(now));
    if (after.goneAtMs !== undefined) this.#files.remove(mailbox, known);
    return after;
  }

  /** Items whose time is over, and what is left of those that are long gone. */
  async due(nowMs: number, limit: number): Promise<DueItem[]> {
    const marks = await this.#rows.keys('due/', dueMark(nowMs, ''), limit);
    const found = await Promise.all(
      marks.map(async (mark) => {
        const [, , , mailbox = '', ...name] = mark.split('/');
        return { mailbox, row: await this.item(mailbox, name.join('/')) };
      }),
    );
    return found.flatMap(({ mailbox, row }) => (row ? [{ mailbox, row }] : []));
  }

  /** Its row, too: the other server has removed its own long ago. */
  async forgetItem(mailbox: string, { name }: ItemRow): Promise<void> {
    await this.#rows.forget(itemKey(mailbox, name));
  }

  /** Changes behind `number`, in order, with their rows. */
  changes(number: number, limit: number): Promise<Change[]> {
    return this.#rows.changes(number, limit);
  }

  /** The row of a change as it is now; null: there is none any more. */
  async row(key: string): Promise<unknown> {
    return (await this.#rows.get(key)) ?? null;
  }

  /** How far this store has what another one knew; 0: nothing. */
  seenOf(store: string): Promise<number> {
    return this.#rows.noted(`seen/${store}`);
  }

  see(store: string, number: number): Promise<void> {
    return this.#rows.note(`seen/${store}`, number);
  }

  /** Number of the last change. */
  get last(): number {
    return this.#rows.last;
  }

  get counts(): StoreCounts {
    const [mailboxes, items, itemsBytes] = ['mailboxes', 'items', 'itemsBytes'].map((one) =>
      this.#rows.tally(one),
    );
    return { mailboxes: mailboxes ?? 0, items: items ?? 0, itemsBytes: itemsBytes ?? 0 };
  }

  /** Names of all mailboxes. */
  async mailboxes(): Promise<string[]> {
    const keys = await this.#rows.keys(mailboxKey(''), mailboxKey('\uffff'));
    return keys.map((key) => key.slice(mailboxKey('').length));
  }

  get files(): Pick<ItemFiles, 'list' | 'exists' | 'remove' | 'freeBytes'> {
    return this.#files;
  }

  async close(): Promise<void> {
    await Promise.all(this.#busy.values());
    await this.#rows.close();
    await this.#files.close();
  }

  /** With what tells it from others of its name and version. */
  async #described(mailbox: string, item: Omit<ItemRow, 'sizeBytes'>): Promise<Omit<ItemRow, 'sizeBytes'>> {
    const owner = item.sealedTo === undefined ? await this.mailbox(mailbox) : null;
    const isWritten = !item.name.startsWith('m.') && item.edition === undefined;
    return {
      ...item,
      ...(owner && { sealedTo: keyMark(owner.record.publicKey) }),
      ...(isWritten && { edition: randomBytes(8).toString('hex') }),
    };
  }

  #serialise(key: string, run: () => Promise<void>): Promise<void> {
    const done = (this.#busy.get(key) ?? Promise.resolve()).then(run);
    const settled = done.catch(() => {});
    this.#busy.set(key, settled);
    void settled.then(() => {
      if (this.#busy.get(key) === settled) this.#busy.delete(key);
    });
    return done;
  }
}

/** Only what is on disk counts now, and the next start reads it from there. */
function endProcess(error: Error): void {
  setImmediate(() => {
    throw error;
  });
}

const dueMark = (atMs: number, key: string): string =>
  `due/${String(Math.max(0, Math.ceil(atMs))).padStart(TIME_DIGITS, '0')}/${key}`;

function derive(key: string, row: unknown): Derived {
  if (key.startsWith('mailbox/')) return { tallies: { mailboxes: 1 }, marks: [] };
  const { sizeBytes, expiresAtMs, goneAtMs } = row as ItemRow;
  if (goneAtMs === undefined)
    return {
      tallies: { items: 1, itemsBytes: sizeBytes },
      marks: expiresAtMs === null ? [] : [dueMark(expiresAtMs + LATE_MS, key)],
    };
  const untilMs =
    expiresAtMs === null ? goneAtMs + GONE_FOREVER_MS : Math.max(goneAtMs, expiresAtMs) + GONE_KEPT_MS;
  return { tallies: {}, marks: [dueMark(untilMs, key)] };
}
