/** The mail servers in clouds. */

import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  type CloudServer,
  type CloudServerEvent,
  cloudServerDecider,
  type KnownCloudServer,
} from '#domain/mail/cloud/cloud-server.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

export interface NamedCloudServer extends KnownCloudServer {
  readonly name: string;
}

export class CloudServersProjection implements Projection<ReadonlyMap<string, CloudServer>> {
  readonly #known = new Map<string, CloudServer>();
  /** Mail domain → the server that mail for it is given back to. */
  #mailboxes = new Map<string, string>();
  /** Grows with every change. */
  version = 0;

  apply(event: RecordedEvent): void {
    const name = streamId(event, 'cloud-server');
    if (name === null) return;
    const before = this.#known.get(name) ?? cloudServerDecider.zero;
    const change = decodeEvent<CloudServerEvent>(cloudServerDecider, event);
    this.#known.set(name, cloudServerDecider.evolve(before, change));
    this.#changed();
  }

  get(name: string): NamedCloudServer | null {
    const server = this.#known.get(name);
    return server?.status === 'here' ? { ...server, name } : null;
  }

  /** By name. */
  all(): NamedCloudServer[] {
    return [...this.#known.keys()].sort().flatMap((name) => this.get(name) ?? []);
  }

  save(): ReadonlyMap<string, CloudServer> {
    return this.#known;
  }

  restore(saved: ReadonlyMap<string, CloudServer>): void {
    refill(this.#known, saved);
    this.#changed();
  }

  /** Mail is given back to one of them at least. */
  get takesMail(): boolean {
    return this.#mailboxes.size > 0;
  }

  /** The server that has the mailbox of this address, where mail is given back to it. */
  mailboxesOf(address: string): string | null {
    return this.#mailboxes.get(address.slice(address.lastIndexOf('@') + 1).toLowerCase()) ?? null;
  }

  #changed(): void {
    this.version += 1;
    const open = this.all().filter(({ returns }) => returns);
    this.#mailboxes = new Map(
      open.flatMap(({ name, settings }) => settings.domains.map((domain) => [domain, name] as const)),
    );
  }
}
