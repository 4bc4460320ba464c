/** The labels and search terms of the settings, and the forms that show them. */
import type { TFunction } from 'i18next';
import type { Field } from '#ui/components/record.ts';
import { FILE_SETTINGS } from './declared-settings.ts';

const FORM_PAGES = {
  routes: '/mail-flow/routes',
  listeners: '/mail-flow/listeners',
  scanners: '/mail-flow/scanners',
  receiving: '/mail-flow/limits',
  delivery: '/mail-flow/limits',
  providers: '/mail-flow/limits',
  tlsMethod: '/mail-flow/tls',
} as const;

type FormName = keyof typeof FORM_PAGES;

export const findForm = (name: string): FormName | undefined =>
  FILE_SETTINGS.find((setting) => setting.name === name)?.form;

export function findFormPage(name: string) {
  const form = findForm(name);
  return form && FORM_PAGES[form];
}

const textKey = (kind: string, name: string): string => `settings.${kind}.${name.replaceAll('.', '_')}`;

/** The fields of the settings that are declared for this form. Their paths are the settings' names. */
export const settingFields = (form: FormName): Field[] =>
  FILE_SETTINGS.flatMap((setting) =>
    setting.form === form && 'field' in setting
      ? { ...setting.field, path: setting.name, labelKey: textKey('label', setting.name) }
      : [],
  );

const settingText = (t: TFunction, kind: string, name: string): string =>
  t(textKey(kind, name), { defaultValue: '' });

export const settingLabel = (t: TFunction, name: string): string => settingText(t, 'label', name) || name;

export const settingDescription = (t: TFunction, name: string): string =>
  t(`settingDescription.${name.replaceAll('.', '_')}`, { defaultValue: '' });

/** The descriptions of the keys within a section, or within the items of a list. */
export function fieldDescriptions(t: TFunction, name: string): { field: string; text: string }[] {
  const prefix = `${name.replaceAll('.', '_')}_`;
  return Object.entries(t('settingDescription', { returnObjects: true }))
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, text]) => ({ field: key.slice(prefix.length), text: String(text) }));
}

export const settingKeywords = (t: TFunction, name: string): string =>
  [name, settingText(t, 'synonyms', name), settingDescription(t, name)].join(' ');

/** For the global search. `/system/settings?open=<name>` opens a setting. */
export const searchableSettings = (t: TFunction) =>
  Object.keys(t('settings.label', { returnObjects: true })).map((key) => {
    const name = key.replaceAll('_', '.');
    return {
      name,
      label: settingLabel(t, name),
      keywords: settingKeywords(t, name),
      formPage: findFormPage(name),
    };
  });
