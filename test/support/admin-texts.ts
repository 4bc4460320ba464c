/** All texts of the admin UI in one language, merged as the UI merges them. */
import { globSync, readFileSync } from 'node:fs';

export const adminTexts = (language: string) =>
  Object.assign(
    {},
    ...globSync(`locales/${language}/admin/*.json`).map((file) => JSON.parse(readFileSync(file, 'utf8'))),
  );
