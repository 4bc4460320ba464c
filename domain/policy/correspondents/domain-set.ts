/** A set of mail domains that finds the members that another domain looks like. */

import { domainToUnicode } from 'node:url';
import { toSkeleton } from '#domain/formats/address/look-alike.ts';
import { KeystrokeSet } from './keystroke-set.ts';

/** Most short names are one keystroke away from another real one. */
const NAME_CHARS_MIN = 5;
const SUFFIX = /(?:\.(?:ac|co|com|edu|gov|net|org)(?=\.[a-z]{2}$))?\.[^.]+$/;

/** Without the top-level domain, or a suffix such as `.co.uk`. */
export const getName = (domain: string): string => domain.replace(SUFFIX, '');

/** Subdomains do not count. */
export const hasShortName = (domain: string): boolean =>
  getName(domain).split('.').at(-1)!.length < NAME_CHARS_MIN;

/** Equal for names that look the same. A name in another script, or of digits, has too little skeleton to compare. */
function toAppearance(domain: string): string {
  const name = getName(domain.includes('xn--') ? domainToUnicode(domain) || domain : domain);
  const skeleton = toSkeleton(name);
  return 2 * skeleton.length > name.length ? skeleton : name;
}

export class DomainSet {
  readonly #domains = new KeystrokeSet();
  readonly #byAppearance = new Map<string, readonly string[]>();

  constructor(domains: Iterable<string> = []) {
    for (const domain of domains) this.add(domain);
  }

  /** `domain` must not be a member yet. */
  add(domain: string): void {
    const appearance = toAppearance(domain);
    this.#domains.add(domain);
    this.#byAppearance.set(appearance, (this.#byAppearance.get(appearance) ?? []).concat(domain));
  }

  delete(domain: string): void {
    const appearance = toAppearance(domain);
    const others = this.#byAppearance.get(appearance)?.filter((member) => member !== domain) ?? [];
    this.#domains.delete(domain);
    if (others.length > 0) this.#byAppearance.set(appearance, others);
    else this.#byAppearance.delete(appearance);
  }

  has(domain: string): boolean {
    return this.#byAppearance.get(toAppearance(domain))?.includes(domain) === true;
  }

  /** The other members that are one keystroke away, followed by those with a name that looks the same, under the same suffix. */
  findMisspelled(domain: string): string[] {
    const suffix = domain.slice(getName(domain).length);
    const withSameSuffix = this.#findTwins(domain).filter((member) => member === getName(member) + suffix);
    return [...this.#domains.findNeighbours(domain), ...withSameSuffix];
  }

  /** Those of `findMisspelled`, followed by the members with a name that looks the same, under another suffix. */
  findSimilar(domain: string): string[] {
    return [...new Set([...this.findMisspelled(domain), ...this.#findTwins(domain)])];
  }

  #findTwins(domain: string): string[] {
    return this.#byAppearance.get(toAppearance(domain))?.filter((member) => member !== domain) ?? [];
  }
}
