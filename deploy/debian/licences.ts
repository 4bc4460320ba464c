/** Checks the licences of third-party components and generates the `copyright` file with their texts. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ThirdPartyComponent } from './bill-of-materials.ts';

/** These only require that their text is distributed with the software. */
const PERMISSIVE_LICENCES =
  `0BSD Apache-2.0 BlueOak-1.0.0 BSD-2-Clause BSD-3-Clause ISC MIT MIT-0 MIT-Modern-Variant OFL-1.1 Unicode-3.0 Zlib
  blessing LicenseRef-public-domain LicenseRef-RSA-Cryptoki`.split(/\s+/);

/**
 * Copyleft licences are allowed case by case. Each of these packages is shipped unmodified in its own folder, where it
 * can be replaced.
 */
const COPYLEFT_EXCEPTIONS: Readonly<Record<string, string>> = {
  openpgp: 'LGPL-3.0+',
  'mx-connect': 'EUPL-1.1+',
  'ical.js': 'MPL-2.0',
};

type Licensed = Pick<ThirdPartyComponent, 'name' | 'licence' | 'text' | 'paths'>;

function isAllowed({ name, licence, paths }: Licensed): boolean {
  // Data rather than code. Its notice names the source, and `sealgate roots update` replaces it.
  if (name === 'nss-certdata') return licence === 'MPL-2.0';
  if (COPYLEFT_EXCEPTIONS[name] === licence) return paths.every((path) => path.startsWith('node_modules/'));
  const expression = licence.replace(/^\(([^()]*)\)$/, '$1');
  if (/[()]/.test(expression)) return false;
  return expression
    .split(' OR ')
    .some((choice) => choice.split(' AND ').every((id) => PERMISSIVE_LICENCES.includes(id)));
}

/** Throws an error that lists every component whose licence is unknown, not allowed, or lacks its text. */
export function checkLicences(parts: readonly Licensed[]): void {
  const problems = parts.flatMap((part) => {
    if (part.licence === '') return [`${part.name}: its licence is not known`];
    if (!isAllowed(part)) return [`${part.name}: ${part.licence} is not allowed`];
    return part.text.trim() === '' ? [`${part.name}: the text of ${part.licence} is missing`] : [];
  });
  if (problems.length > 0) throw new Error(`licences (deploy/debian/licences.ts):\n${problems.join('\n')}`);
}

/** The licences and notices of an npm package. A package that only names its licence gets the standard text. */
export function readLicenceText(folder: string, licence: string): string {
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter(
      (entry) =>
        entry.isFile() && /^(third.party.)?(licen[cs]e|copying|notice)(?!.*\.json$)/i.test(entry.name),
    )
    .map(({ name }) => name)
    .sort()
    .map((name) => readFileSync(join(folder, name), 'utf8').trim());
  if (texts.length > 0) return texts.join('\n\n');
  const standard = join(import.meta.dirname, 'licences', `${licence}.txt`);
  if (!existsSync(standard)) return '';
  const { author = 'its authors' } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const notice = `By ${author.name ?? author}. The package names its licence but does not include it; this is the standard text.`;
  return `${notice}\n\n${readFileSync(standard, 'utf8').trim()}`;
}

/** Groups components that have the same licence text. */
export function renderCopyright(parts: readonly ThirdPartyComponent[]): string {
  const header = `Sealgate
Copyright the Sealgate developers. Licensed under the Apache License, Version 2.0: /usr/share/common-licenses/Apache-2.0

The package also contains the following third-party components; sbom.cdx.json in this folder lists their locations.
Licence texts that they refer to: /usr/share/common-licenses/GPL-2, /usr/share/common-licenses/GPL-3, /usr/share/common-licenses/LGPL-3.
`;
  const sections = [...Map.groupBy(parts, ({ text }) => text.replaceAll('\r\n', '\n').trim())].map(
    ([text, group]) => {
      const names = group.map(
        ({ name, version, licence }) => `${[name, version].join(' ').trim()} (${licence})`,
      );
      return `${names.join('\n')}\n\n${text}\n`;
    },
  );
  return [header, ...sections].join(`\n${'-'.repeat(80)}\n`);
}
