/** The cloud mail servers. */

import { getDomain } from '#domain/formats/address/address.ts';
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
  #serverByDomain = new Map<string, string>();

  constructor() {
    super('cloud-server', cloudServerDecider);
  }

  override apply(event: RecordedEvent): boolean {
    const applied = super.apply(event);
    if (applied) this.#indexDomains();
    return applied;
  }

  override restore(saved: ReadonlyMap<string, CloudServer>): void {
    super.restore(saved);
    this.#indexDomains();
  }

  get(name: string): NamedCloudServer | null {
    const server = this.rows.get(name);
    return server?.status === 'active' ? { ...server, name } : null;
  }

  /** Sorted by name. */
  all(): NamedCloudServer[] {
    return [...this.rows.keys()].sort().flatMap((name) => this.get(name) ?? []);
  }

  /** Whether mail is returned to at least one server. */
  get hasReturnRoutes(): boolean {
    return this.#serverByDomain.size > 0;
  }

  /** The server that hosts this address's mailbox, if mail is returned to it. */
  findMailboxServer(address: string): string | null {
    return this.#serverByDomain.get(getDomain(address).toLowerCase()) ?? null;
  }

  #indexDomains(): void {
    const serversWithReturnRoute = this.all().filter(({ returns }) => returns);
    this.#serverByDomain = new Map(
      serversWithReturnRoute.flatMap(({ name, settings }) =>
        settings.domains.map((domain) => [domain, name] as const),
      ),
    );
  }
}
