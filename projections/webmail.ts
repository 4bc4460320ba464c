/** Webmail: external users' accounts (never their secrets), the servers and the policy. */

import { addressKey } from '#domain/formats/address/address.ts';
import { type WebmailAccount, webmailAccountDecider } from '#domain/partners/webmail/webmail-account.ts';
import { type WebmailPolicy, webmailPolicySetting } from '#domain/partners/webmail/webmail-policy.ts';
import {
  type WebmailServer,
  type WebmailServerDetails,
  webmailServerDecider,
} from '#domain/partners/webmail/webmail-server.ts';
import { CategoryProjection, evolve } from './folds.ts';
import { type Projection, type RecordedEvent, replaceMapContents, streamId } from './recorded-event.ts';

export interface NamedWebmailServer extends WebmailServerDetails {
  readonly name: string;
  readonly since: number;
  /** Whether a gateway registered it. The name alone does not show this. */
  readonly isBuiltIn: boolean;
}

interface SavedWebmail {
  readonly accounts: ReadonlyMap<string, WebmailAccount>;
  readonly servers: ReadonlyMap<string, WebmailServer>;
  readonly builtIn: ReadonlySet<string>;
  readonly policy: WebmailPolicy;
}

export class WebmailProjection implements Projection<SavedWebmail> {
  /** By stream id: the `addressKey`, and the suffix if there is one. */
  readonly #accounts = new Map<string, WebmailAccount>();
  /** Name at the webmail servers → stream id. */
  readonly #idsByName = new Map<string, string>();
  /** Address key → the stream ids that have a suffix. */
  readonly #suffixedIdsByAddress = new Map<string, Set<string>>();
  readonly #servers = new CategoryProjection('webmail-server', webmailServerDecider);
  #builtIn = new Set<string>();
  policy: WebmailPolicy = webmailPolicySetting.initialState;
  /** Increases with every change to the servers or the policy. */
  version = 0;

  apply(event: RecordedEvent): void {
    if (event.stream === webmailPolicySetting.stream) {
      this.policy = evolve(webmailPolicySetting, this.policy, event);
      this.version += 1;
    }
    if (this.#servers.apply(event)) this.#onServerChange(event);
    const id = streamId(event, 'webmail-account');
    if (id === null) return;
    const before = this.#accounts.get(id) ?? webmailAccountDecider.initialState;
    const account = evolve(webmailAccountDecider, before, event);
    this.#accounts.set(id, account);
    this.#index(id, account);
  }

  #onServerChange(event: RecordedEvent): void {
    const name = streamId(event, 'webmail-server') ?? '';
    if (event.actor === 'system' && event.kind === 'WebmailServerAdded') this.#builtIn.add(name);
    else this.#builtIn.delete(name);
    this.version += 1;
  }

  #index(id: string, { name, address, suffix }: WebmailAccount): void {
    this.#idsByName.set(name, id);
    if (!suffix) return;
    const key = addressKey(address);
    this.#suffixedIdsByAddress.set(key, (this.#suffixedIdsByAddress.get(key) ?? new Set<string>()).add(id));
  }

  save(): SavedWebmail {
    return {
      accounts: this.#accounts,
      servers: this.#servers.byId,
      builtIn: this.#builtIn,
      policy: this.policy,
    };
  }

  restore({ accounts, servers, builtIn, policy }: SavedWebmail): void {
    replaceMapContents(this.#accounts, accounts);
    this.#servers.restore(servers);
    this.#builtIn = new Set(builtIn);
    this.#idsByName.clear();
    this.#suffixedIdsByAddress.clear();
    for (const [id, account] of accounts) this.#index(id, account);
    this.policy = policy;
    this.version += 1;
  }

  /** All past and present accounts of the address, starting with the one without a suffix. */
  listAccounts(address: string): WebmailAccount[] {
    const key = addressKey(address);
    return [key, ...(this.#suffixedIdsByAddress.get(key) ?? [])].flatMap(
      (id) => this.#accounts.get(id) ?? [],
    );
  }

  /** The accounts of each address that may have several. */
  *accountGroups(): Iterable<WebmailAccount[]> {
    for (const address of this.#suffixedIdsByAddress.keys()) yield this.listAccounts(address);
  }

  /** Looks up an account by its name on the webmail servers. */
  findAccountByName(name: string): WebmailAccount | null {
    const id = this.#idsByName.get(name);
    return id === undefined ? null : (this.#accounts.get(id) ?? null);
  }

  accounts(): Iterable<WebmailAccount> {
    return this.#accounts.values();
  }

  hasServers(): boolean {
    for (const { status } of this.#servers.byId.values()) if (status === 'active') return true;
    return false;
  }

  /** Sorted by name. */
  servers(): NamedWebmailServer[] {
    return [...this.#servers.byId]
      .flatMap(([name, state]) =>
        state.status === 'active'
          ? [{ ...state.server, name, since: state.since, isBuiltIn: this.#builtIn.has(name) }]
          : [],
      )
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }
}
