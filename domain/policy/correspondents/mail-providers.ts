/** The domains of large mail providers, and the misspellings of them. */

import { DomainSet, getName, hasShortName } from './domain-set.ts';

const splitWords = (text: string): string[] => text.split(' ');
const withSuffixes = (name: string, suffixes: string): string[] =>
  splitWords(suffixes).map((suffix) => `${name}.${suffix}`);

/** Of a provider's domains, the first is suggested for a wrong suffix. */
const LARGE_PROVIDERS = [
  ...splitWords('gmail.com googlemail.com icloud.com aol.com protonmail.com proton.me'),
  ...withSuffixes('outlook', 'com de fr be at es it'),
  ...withSuffixes('hotmail', 'com de fr nl be ch es it ca se no dk co.uk'),
  ...withSuffixes('live', 'com de fr nl be at it ca se no dk co.uk com.au'),
  ...withSuffixes('yahoo', 'com de fr nl es it ca ie in se gr co.uk co.in co.jp com.au com.br com.mx'),
  ...withSuffixes('gmx', 'de net at ch com fr eu co.uk'),
  ...splitWords('web.de t-online.de freenet.de posteo.de mailbox.org bluewin.ch'),
  ...splitWords('orange.fr wanadoo.fr free.fr laposte.net sfr.fr'),
  ...splitWords('ziggo.nl kpnmail.nl xs4all.nl hetnet.nl telenet.be skynet.be'),
  ...splitWords('btinternet.com comcast.net verizon.net sbcglobal.net'),
];

/** Real providers that resemble a large one. */
const OTHER_PROVIDERS = [
  ...splitWords('mail.com email.com ymail.com foxmail.com hotmail.co.jp online.de online.fr'),
  ...splitWords('protonmail.ch posteo.net posteo.at posteo.ch posteo.eu aim.com aol.de aol.fr'),
  ...splitWords('aol.co.uk gmx.org gmx.li gmx.info upcmail.nl freenet.ch'),
];

const PROVIDERS = new Set([...LARGE_PROVIDERS, ...OTHER_PROVIDERS]);
const largeProviders = new DomainSet(LARGE_PROVIDERS);

export const isProvider = (domain: string): boolean => PROVIDERS.has(domain);

/** The large provider that `domain` looks like. Undefined if there is none, or if it is a provider itself. */
export const findMeantProvider = (domain: string): string | undefined =>
  isProvider(domain) ? undefined : largeProviders.findSimilar(domain)[0];

const COUNTRY_CODE = /\.[a-z]{2}$/;

/** Country codes such as `at` and `it` are one keystroke apart, and a name is often in real use under both. */
const differsInCountry = (a: string, b: string): boolean =>
  getName(a) === getName(b) && COUNTRY_CODE.test(a) && COUNTRY_CODE.test(b);

/** The large provider that `domain` misspells. A short name does not count, since its neighbours may be real companies. */
export const findMisspelledProvider = (domain: string): string | undefined =>
  largeProviders
    .findMisspelled(domain)
    .find((provider) => !hasShortName(provider) && !differsInCountry(domain, provider));
