/** Webmail: external users' accounts (never their secrets), the servers and the policy. */

import { addressKey } from '#domain/formats/address/address.ts';
import { type WebmailAccount, webmailAccountDecider } from '#domain/partners/webmail/webmail-account.ts';
import {
  WEBMAIL_POLICY_STREAM,
  type WebmailPolicy,
  webmailPolicyDecider,
} from '#domain/partners/webmail/webmail-policy.ts';
import {
  type WebmailServer,
  type WebmailServerFacts,
  webmailServerDecider,
} from '#domain/partners/webmail/webmail-server.ts';
import { CategoryProjection, evolve } from './folds.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

export interface NamedWebmailServer extends WebmailServerFacts {
  readonly name: string;
  readonly since: number;
}

interface SavedWebmail {
  readonly accounts: ReadonlyMap<string, WebmailAccount>;
  readonly servers: ReadonlyMap<string, WebmailServer>;
  readonly policy: WebmailPolicy;
}

export class WebmailProjection implements Projection<SavedWebmail> {
  /** By `addressKey`. */
  readonly #accounts = new Map<string, WebmailAccount>();
  /** Name at the webmail servers → address key. */
  readonly #names = new Map<string, string>();
  readonly #servers = new CategoryProjection('webmail-server', webmailServerDecider);
  policy: WebmailPolicy = webmailPolicyDecider.zero;
  /** Increases with every change to the servers or the policy. */
  version = 0;

  apply(event: RecordedEvent): void {
    if (event.stream === WEBMAIL_POLICY_STREAM) {
      this.policy = evolve(webmailPolicyDecider, this.policy, event);
      this.version += 1;
    }
    if (this.#servers.apply(event)) this.version += 1;
    const address = streamId(event, 'webmail-account');
    if (address === null) return;
    const before = this.#accounts.get(address) ?? webmailAccountDecider.zero;
    const account = evolve(webmailAccountDecider, before, event);
    this.#accounts.set(address, account);
    this.#names.set(account.name, address);
  }

  save(): SavedWebmail {
    return { accounts: this.#accounts, servers: this.#servers.byId, policy: this.policy };
  }

  restore({ accounts, servers, policy }: SavedWebmail): void {
    refill(this.#accounts, accounts);
    this.#servers.restore(servers);
    this.#names.clear();
    for (const [address, { name }] of accounts) this.#names.set(name, address);
    this.policy = policy;
    this.version += 1;
  }

  account(address: string): WebmailAccount {
    return this.#accounts.get(addressKey(address)) ?? webmailAccountDecider.zero;
  }

  /** Looks up an account by its name on the webmail servers. */
  accountNamed(name: string): WebmailAccount | null {
    const address = this.#names.get(name);
    return address === undefined ? null : (this.#accounts.get(address) ?? null);
  }

  accounts(): Iterable<WebmailAccount> {
    return this.#accounts.values();
  }

  hasServers(): boolean {
    for (const { status } of this.#servers.byId.values()) if (status === 'here') return true;
    return false;
  }

  /** Sorted by name. */
  servers(): NamedWebmailServer[] {
    return [...this.#servers.byId]
      .flatMap(([name, item]) =>
        item.status === 'here' ? [{ ...item.server, name, since: item.since }] : [],
      )
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }
}
