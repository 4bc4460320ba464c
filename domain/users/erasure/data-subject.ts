/** Recognises one person in text: by their addresses, which become pseudonyms, and by their names, which are removed. */
import { entryKey } from '#domain/users/list-entry.ts';
import {
  type AddressReplacer,
  baseMailbox,
  looksLikePersonalName,
  mentionKey,
  namePattern,
  replaceAddresses,
  replaceEscapedAddresses,
  replaceInRegExp,
} from './mentions.ts';
import { type Pseudonym, pseudonymFor } from './pseudonym.ts';

export interface Identity {
  readonly address: string;
  /** Other addresses that belong to nobody else and have no data of their own. */
  readonly aliases: readonly string[];
  /** Distinguished names and account names, as `entryKey` values. */
  readonly accounts: readonly string[];
  /** All names and phone numbers. They are removed from the events that concern this person. */
  readonly names: readonly string[];
  /** The full names that nobody else has. They are removed from all events. */
  readonly uniqueNames: readonly string[];
}

const ERASED_NAME = '[erased]';

export class DataSubject {
  readonly #pseudonym: Pseudonym;
  /** Each address with its pseudonym. */
  readonly #addresses: ReadonlyMap<string, string>;
  readonly #replacer: AddressReplacer;
  readonly #accounts: ReadonlySet<string>;
  readonly #names: RegExp | null;
  readonly #uniqueNames: RegExp | null;

  /** `isInUse` checks whether a similar address has data of its own, in which case it is left unchanged. */
  constructor(identity: Identity, pseudonym: Pseudonym, isInUse: (address: string) => boolean) {
    const addresses = new Map(
      [identity.address, ...identity.aliases].map((address) => [
        mentionKey(address),
        pseudonymFor(pseudonym, address),
      ]),
    );
    this.#pseudonym = pseudonym;
    this.#addresses = addresses;
    this.#accounts = new Set(identity.accounts);
    this.#names = namePattern(identity.names);
    this.#uniqueNames = namePattern(identity.uniqueNames);
    this.#replacer = (address, original) => {
      if (addresses.has(address)) return addresses.get(address)!;
      const isVariant = !address.includes('/') && addresses.has(baseMailbox(address));
      // Returning null makes the caller retry with the part after the next separator.
      const endsWithOwnAddress = addresses.has(baseMailbox(address.replace(/^.*[/=?&|#]/s, '')));
      if ((isVariant || endsWithOwnAddress) && isInUse(address)) return original;
      return isVariant ? pseudonymFor(pseudonym, address) : null;
    };
  }

  redactAddresses(text: string): string {
    let result = replaceAddresses(replaceEscapedAddresses(text, this.#replacer), this.#replacer);
    for (const [address, pseudonym] of this.#addresses) result = replaceInRegExp(result, address, pseudonym);
    return result;
  }

  hasAddressIn(text: string): boolean {
    return this.redactAddresses(text) !== text;
  }

  /** `isAboutSubject`: the text is known to concern this person, so a name in it is not someone else's. */
  redactMentions(text: string, isAboutSubject = false): string {
    if (this.#accounts.has(entryKey(text))) return ERASED_NAME;
    const names = isAboutSubject ? this.#names : this.#uniqueNames;
    const result = this.redactAddresses(text);
    return names ? result.replace(names, ERASED_NAME) : result;
  }

  /** For settings and requested changes. Anyone can choose a name, so it must not remove hosts, IDs or keywords. */
  redactUnambiguousMentions(text: string): string {
    if (text.includes('=') && this.#accounts.has(entryKey(text))) return ERASED_NAME;
    const result = this.redactAddresses(text);
    if (!this.#uniqueNames) return result;
    return result.replace(this.#uniqueNames, (match, offset: number) =>
      looksLikePersonalName(match, result.slice(offset + match.length)) ? ERASED_NAME : match,
    );
  }

  isMentionedIn(text: string): boolean {
    return this.redactMentions(text) !== text;
  }

  /** A quick test of serialised JSON, which may give false positives. */
  mayAppearIn(json: string): boolean {
    if (json.includes('\\') || json.includes('"/') || this.isMentionedIn(json)) return true;
    const lower = this.#accounts.size === 0 ? '' : entryKey(json);
    return [...this.#accounts].some((account) => lower.includes(account));
  }

  /** The new name of a list entry, or null if it is someone else's. */
  redactEntryName(name: string): string | null {
    if (this.#accounts.has(entryKey(name))) return pseudonymFor(this.#pseudonym, entryKey(name));
    const replaced = this.redactAddresses(name);
    return replaced === name ? null : replaced;
  }
}
