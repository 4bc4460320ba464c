/** The cloud mail servers. */

import { domainOf } from '#domain/formats/address/address.ts';
import {
  type CloudServer,
  cloudServerDecider,
  type KnownCloudServer,
} from '#domain/mail/cloud/cloud-server.ts';
import { CategoryProjection } from './folds.ts';
import type { RecordedEvent } from './recorded-event.ts';

export interface NamedCloudServer extends KnownCloudServer {
  readonly name: string;
}

export class CloudServersProjection extends CategoryProjection<CloudServer> {
  /** Mail domain → the server that its mail is routed back to. */
  #mailboxes = new Map<string, string>();

  constructor() {
    super('cloud-server', cloudServerDecider);
  }

  override apply(event: RecordedEvent): boolean {
    const applied = super.apply(event);
    if (applied) this.#indexMailboxes();
    return applied;
  }

  override restore(saved: ReadonlyMap<string, CloudServer>): void {
    super.restore(saved);
    this.#indexMailboxes();
  }

  get(name: string): NamedCloudServer | null {
    const server = this.rows.get(name);
    return server?.status === 'here' ? { ...server, name } : null;
  }

  /** Sorted by name. */
  all(): NamedCloudServer[] {
    return [...this.rows.keys()].sort().flatMap((name) => this.get(name) ?? []);
  }

  /** Whether mail is returned to at least one server. */
  get takesMail(): boolean {
    return this.#mailboxes.size > 0;
  }

  /** The server that hosts this address's mailbox, if mail is returned to it. */
  mailboxesOf(address: string): string | null {
    return this.#mailboxes.get(domainOf(address).toLowerCase()) ?? null;
  }

  #indexMailboxes(): void {
    const open = this.all().filter(({ returns }) => returns);
    this.#mailboxes = new Map(
      open.flatMap(({ name, settings }) => settings.domains.map((domain) => [domain, name] as const)),
    );
  }
}
