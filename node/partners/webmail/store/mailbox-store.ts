/**
 * A webmail server's mailboxes: rows in LevelDB, with sealed files beside it. The server itself cannot decrypt any of
 * them.
 *
 * Writes are on stable storage when they resolve. A file is written before its row, and
 * the sweep finds files without one (sweep.ts). Throws `StoreFullError` if the disk is full and `RowsDamagedError` at startup;
 * other errors come from the system.
 */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { KeyedLock } from '#domain/kernel/lock.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { mailboxStem } from '#domain/partners/webmail/mailbox-name.ts';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import type { MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import { type ItemFiles, openItemFiles } from './item-files.ts';
import {
  type ItemRow,
  isNewer,
  isOpen,
  isReadableBy,
  isRecalled,
  isUnread,
  keyPrefix,
  type MailboxRow,
  mergeItemRows,
  mergeMailboxRows,
} from './mailbox-rows.ts';
import { type Change, type DerivedData, RowStore } from './row-store.ts';

/** How long tombstones are kept, and so how long two servers may be apart and still agree on deletions. */
const TOMBSTONE_MS = 30 * DAY_MS;
/** The same, for items without an expiry. */
const TOMBSTONE_WITHOUT_EXPIRY_MS = 400 * DAY_MS;
const TIME_DIGITS = 15;
/** Gives the message timers (message-timers.ts) time to act first, since they send the notifications. */
const EXPIRY_GRACE_MS = HOUR_MS;

export const mailboxKey = (mailbox: string): string => `mailbox/${mailbox}`;
const itemKey = (mailbox: string, name: string): string => `item/${mailbox}/${name}`;

export interface StoreCounts {
  readonly mailboxes: number;
  readonly items: number;
  readonly itemsBytes: number;
}

export interface MailboxItem {
  readonly mailbox: string;
  readonly row: ItemRow;
}

export class MailboxStore {
  readonly #rows: RowStore;
  readonly #files: ItemFiles;
  /** Items being written. Another write to the same name waits. */
  readonly #itemLock = new KeyedLock();
  /** The number of open mailboxes by stem, for the few addresses that have several. */
  readonly #openByStem = new Map<string, number>();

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
    onBroken: (error: Error) => void = crashProcess,
  ): Promise<MailboxStore> {
    const files = await openItemFiles(folder, freeBytesMin);
    try {
      const rows = await RowStore.open({ folder: join(folder, 'rows'), derive: deriveIndexData, onBroken });
      const store = new MailboxStore(rows, files);
      const names = await store.listMailboxNames();
      for (const [i, name] of names.entries())
        if (mailboxStem(name) === mailboxStem(names[i - 1] ?? '')) await store.#updateOpenCount(name);
      return store;
    } catch (error) {
      await files.close();
      throw error;
    }
  }

  /** Changes if the store is lost. */
  get id(): string {
    return this.#rows.id;
  }

  async getMailbox(mailbox: string): Promise<MailboxRow | null> {
    return (await this.#rows.get<MailboxRow>(mailboxKey(mailbox))) ?? null;
  }

  /** All mailboxes of the address with this digest or mailbox name. A PDF's mailbox is found only by its exact name. */
  async findMailboxes(name: string): Promise<MailboxRow[]> {
    const rows = await this.#rows.listByPrefix<MailboxRow>(mailboxKey(mailboxStem(name)));
    return rows.filter(({ record }) => !record.ofPdf || record.mailbox === name);
  }

  /** The highest number of open mailboxes that any address has; at least 1. */
  get openPerAddressMax(): number {
    return Math.max(1, ...this.#openByStem.values());
  }

  async putMailbox(record: MailboxRecord): Promise<void> {
    await this.mergeMailbox({ record, chosen: null });
  }

  /** Stores the password that the partner chose. */
  async setChosenPassword(mailbox: string, lock: PasswordLock, atMs: number): Promise<void> {
    const existing = await this.getMailbox(mailbox);
    if (existing) await this.mergeMailbox({ record: existing.record, chosen: { lock, atMs } });
  }

  /** Called when an unread message is dropped because its reader has a new account with a different key. */
  onUnreadable: (mailbox: string, message: ItemRow) => void = () => {};

  /** Drops any items that are sealed to a previous key, since nobody can read them. */
  async mergeMailbox(row: MailboxRow): Promise<void> {
    const { mailbox } = row.record;
    const { before, after } = await this.#rows.merge(mailboxKey(mailbox), row, mergeMailboxRows);
    if (before === undefined || isOpen(before) !== isOpen(after)) await this.#updateOpenCount(mailbox);
    if (before === undefined || before.record.publicKey === after.record.publicKey) return;
    for (const item of await this.#rows.listByPrefix<ItemRow>(itemKey(mailbox, '')))
      if (!isReadableBy(after, item)) await this.dropUnreadable(mailbox, item);
  }

  /** Drops an item that is not sealed to its owner's key. */
  async dropUnreadable(mailbox: string, item: ItemRow): Promise<void> {
    if (item.goneAtMs !== undefined) return;
    if (isUnread(item) && !isRecalled(item)) this.onUnreadable(mailbox, item);
    await this.mergeItem(mailbox, { ...item, goneAtMs: Date.now() });
  }

  /** The visible items, unordered. */
  async listItems(mailbox: string): Promise<ItemRow[]> {
    const mailboxRow = await this.getMailbox(mailbox);
    const rows = await this.#rows.listByPrefix<ItemRow>(itemKey(mailbox, ''));
    return rows.filter(
      (row) =>
        row.goneAtMs === undefined &&
        !isRecalled(row) &&
        (mailboxRow === null || isReadableBy(mailboxRow, row)),
    );
  }

  /** Includes deleted items. */
  listAllItems(mailbox: string): Promise<ItemRow[]> {
    return this.#rows.listByPrefix<ItemRow>(itemKey(mailbox, ''));
  }

  /** Includes deleted items. Returns null if there is no row. */
  async getItem(mailbox: string, name: string): Promise<ItemRow | null> {
    return (await this.#rows.get<ItemRow>(itemKey(mailbox, name))) ?? null;
  }

  /** The item whose short link has this digest, even if it is deleted. */
  async findByLink(digest: string): Promise<MailboxItem | null> {
    const [indexKey] = await this.#rows.keys(linkIndexKey(digest, ''), linkIndexKey(digest, '\uffff'), 1);
    if (indexKey === undefined) return null;
    const [, , , mailbox = '', name = ''] = indexKey.split('/');
    const row = await this.getItem(mailbox, name);
    return row && { mailbox, row };
  }

  folderPath(mailbox: string): string {
    return this.#files.folderPath(mailbox);
  }

  /** The path of an item's sealed file. */
  filePath(mailbox: string, item: Pick<ItemRow, 'name' | 'version'>): string {
    return this.#files.filePath(mailbox, item);
  }

  /** Idempotent. Always consumes `content` completely. */
  async putItem(
    mailbox: string,
    input: Omit<ItemRow, 'sizeBytes'>,
    content: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const item = await this.#withIdentity(mailbox, input);
    const existing = await this.getItem(mailbox, item.name);
    if (existing && !this.needsContent(mailbox, existing, { ...item, sizeBytes: 0 })) {
      for await (const _chunk of content) {
        // Drain the stream.
      }
      await this.mergeItem(mailbox, { ...item, sizeBytes: existing.sizeBytes });
      return;
    }
    const tempFile = await this.#files.write(content);
    await this.#itemLock.run(itemKey(mailbox, item.name), async () => {
      const row = { ...item, sizeBytes: tempFile.sizeBytes };
      const current = await this.getItem(mailbox, item.name);
      if (current && !this.needsContent(mailbox, current, row)) this.#files.discard(tempFile);
      else await this.#files.commit(tempFile, mailbox, item);
      await this.mergeItem(mailbox, row);
    });
  }

  /** Whether the content of `row` is needed here, because it is newer or the local file is lost. */
  needsContent(mailbox: string, existing: ItemRow | null, row: ItemRow): boolean {
    if (row.goneAtMs !== undefined || existing?.goneAtMs !== undefined) return false;
    return existing === null || isNewer(existing, row) || !this.#files.exists(mailbox, existing);
  }

  /** Merges the row of an item whose content is already here or is not needed. */
  async mergeItem(mailbox: string, row: ItemRow): Promise<void> {
    const { before, after } = await this.#rows.merge(itemKey(mailbox, row.name), row, mergeItemRows);
    const isDeleted = after.goneAtMs !== undefined;
    for (const candidate of [before, row])
      if (candidate && (isDeleted || after.version !== candidate.version))
        this.#files.remove(mailbox, candidate);
  }

  /** Updates a row atomically and returns the result, or null if there is no row. */
  async updateItem(
    mailbox: string,
    name: string,
    update: (current: ItemRow) => ItemRow,
  ): Promise<ItemRow | null> {
    const existing = await this.getItem(mailbox, name);
    if (!existing) return null;
    const { after } = await this.#rows.merge(itemKey(mailbox, name), existing, update);
    if (after.goneAtMs !== undefined) this.#files.remove(mailbox, existing);
    return after;
  }

  /** Expired items, and tombstones that are due for removal. */
  async listDue(nowMs: number, limit: number): Promise<MailboxItem[]> {
    const indexKeys = await this.#rows.keys('due/', dueIndexKey(nowMs, ''), limit);
    const entries = await Promise.all(
      indexKeys.map(async (indexKey) => {
        const [, , , mailbox = '', ...name] = indexKey.split('/');
        return { mailbox, row: await this.getItem(mailbox, name.join('/')) };
      }),
    );
    return entries.flatMap(({ mailbox, row }) => (row ? [{ mailbox, row }] : []));
  }

  /** Removes a tombstone. The other server has long since deleted its copy. */
  async purgeTombstone(mailbox: string, { name }: ItemRow): Promise<void> {
    await this.#rows.deleteLocally(itemKey(mailbox, name));
  }

  /** Removes deleted and replaced rows from the disk. */
  compact(): Promise<void> {
    return this.#rows.compact();
  }

  /** The changes after `afterNumber`, in order, with their rows. */
  listChanges(afterNumber: number, limit: number): Promise<Change[]> {
    return this.#rows.changes(afterNumber, limit);
  }

  /** The last change replicated from another store, or 0. */
  getReplicationCursor(store: string): Promise<number> {
    return this.#rows.getLocalValue(`seen/${store}`);
  }

  /** Records the last change replicated from another store. */
  setReplicationCursor(store: string, changeNumber: number): Promise<void> {
    return this.#rows.setLocalValue(`seen/${store}`, changeNumber);
  }

  /** Number of the last change. */
  get lastChangeNumber(): number {
    return this.#rows.lastChangeNumber;
  }

  get counts(): StoreCounts {
    const rows = this.#rows;
    return {
      mailboxes: rows.tally('mailboxes'),
      items: rows.tally('items'),
      itemsBytes: rows.tally('itemsBytes'),
    };
  }

  /** Names of all mailboxes. */
  async listMailboxNames(): Promise<string[]> {
    const keys = await this.#rows.keys(mailboxKey(''), mailboxKey('\uffff'));
    return keys.map((key) => key.slice(mailboxKey('').length));
  }

  get files(): Pick<ItemFiles, 'list' | 'exists' | 'remove' | 'freeBytes'> {
    return this.#files;
  }

  async close(): Promise<void> {
    await this.#itemLock.idle();
    await this.#rows.close();
    await this.#files.close();
  }

  async #updateOpenCount(mailbox: string): Promise<void> {
    const count = (await this.findMailboxes(mailbox)).filter(isOpen).length;
    if (count > 1) this.#openByStem.set(mailboxStem(mailbox), count);
    else this.#openByStem.delete(mailboxStem(mailbox));
  }

  /** Adds the fields that distinguish the item from others with the same name and version. */
  async #withIdentity(
    mailbox: string,
    item: Omit<ItemRow, 'sizeBytes'>,
  ): Promise<Omit<ItemRow, 'sizeBytes'>> {
    const mailboxRow = item.sealedTo === undefined ? await this.getMailbox(mailbox) : null;
    const needsEdition = !item.name.startsWith('m.') && item.edition === undefined;
    return {
      ...item,
      ...(mailboxRow && { sealedTo: keyPrefix(mailboxRow.record.publicKey) }),
      ...(needsEdition && { edition: randomBytes(8).toString('hex') }),
    };
  }
}

/** Exits, since only the state on disk can be trusted now. The next start reloads it. */
function crashProcess(error: Error): void {
  setImmediate(() => {
    throw error;
  });
}

const dueIndexKey = (atMs: number, key: string): string =>
  `due/${String(Math.max(0, Math.ceil(atMs))).padStart(TIME_DIGITS, '0')}/${key}`;

const linkIndexKey = (digest: string, key: string): string => `link/${digest}/${key}`;

function deriveIndexData(key: string, row: unknown): DerivedData {
  if (key.startsWith('mailbox/')) return { tallies: { mailboxes: 1 }, indexKeys: [] };
  const { sizeBytes, expiresAtMs, goneAtMs, link } = row as ItemRow;
  const links = link ? [linkIndexKey(link.digest, key)] : [];
  if (goneAtMs === undefined)
    return {
      tallies: { items: 1, itemsBytes: sizeBytes },
      indexKeys: expiresAtMs === null ? links : [...links, dueIndexKey(expiresAtMs + EXPIRY_GRACE_MS, key)],
    };
  const untilMs =
    expiresAtMs === null
      ? goneAtMs + TOMBSTONE_WITHOUT_EXPIRY_MS
      : Math.max(goneAtMs, expiresAtMs) + TOMBSTONE_MS;
  return { tallies: {}, indexKeys: [...links, dueIndexKey(untilMs, key)] };
}
