/** Fields that several actions share. */
import { Group, NativeSelect, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { Action } from '../../../api/types.ts';
import { NumberField } from '../../../components/fields.tsx';
import { splitList } from '../../../components/use-form.ts';

type KeyKind = 'smime' | 'openpgp';
const KEY_KINDS: readonly (readonly KeyKind[])[] = [['smime', 'openpgp'], ['smime'], ['openpgp']];

interface KeyKindsProps {
  readonly kinds: readonly KeyKind[];
  onChange(kinds: KeyKind[]): void;
}

export function KeyKinds({ kinds, onChange }: KeyKindsProps) {
  const { t } = useTranslation();
  return (
    <NativeSelect
      aria-label={t('action.field.kinds')}
      value={kinds.join()}
      onChange={(event) => onChange(event.currentTarget.value.split(',') as KeyKind[])}
      data={KEY_KINDS.map((some) => ({
        value: some.join(),
        label: some.map((kind) => t(`technology.${kind}`)).join(', '),
      }))}
    />
  );
}

interface AddressesFieldProps {
  readonly addresses: readonly string[];
  onChange(addresses: string[]): void;
}

/** Keeps the text as typed, so that a trailing comma is not lost. */
export function AddressesField({ addresses, onChange }: AddressesFieldProps) {
  const { t } = useTranslation();
  const [typed, setTyped] = useState(addresses.join(', '));
  return (
    <TextInput
      aria-label={t('action.field.to')}
      placeholder={t('action.field.to')}
      miw={260}
      // The text is stale if another action has moved into this position.
      value={splitList(typed).join() === addresses.join() ? typed : addresses.join(', ')}
      onChange={(event) => {
        setTyped(event.currentTarget.value);
        onChange(splitList(event.currentTarget.value));
      }}
    />
  );
}

type LinkFilesAction = Extract<Action, { do: 'linkFiles' }>;

interface LinkFilesProps {
  readonly action: LinkFilesAction;
  onChange(action: Action): void;
}

export function LinkFilesFields({ action, onChange }: LinkFilesProps) {
  const { t } = useTranslation();
  return (
    <Group gap="xs">
      <NumberField
        aria-label={t('action.field.above')}
        placeholder={t('action.field.above')}
        w={110}
        min={0.1}
        max={1000}
        suffix=" MB"
        allowDecimal
        value={action.above}
        onChange={(above) => onChange({ ...action, above })}
      />
      <OptionSelect
        name="otherwise"
        texts="filesOtherwise"
        options={['in-the-mail', 'back-to-sender', 'hold']}
        value={action.otherwise}
        onChange={(otherwise) => onChange({ ...action, otherwise })}
      />
    </Group>
  );
}

type VerifyAction = Extract<Action, { do: 'verify' }>;
/** Maps the select's string values to the action's values. */
const TAG_SUBJECT: Readonly<Record<string, VerifyAction['tagSubject']>> = {
  problems: 'problems',
  true: true,
  false: false,
};

export function VerifyFields({ action, onChange }: { action: VerifyAction; onChange(action: Action): void }) {
  const { t } = useTranslation();
  return (
    <Group gap="xs">
      <NativeSelect
        aria-label={t('action.field.tagSubject')}
        value={String(action.tagSubject)}
        onChange={(event) =>
          onChange({ ...action, tagSubject: TAG_SUBJECT[event.currentTarget.value] ?? false })
        }
        data={Object.keys(TAG_SUBJECT).map((value) => ({ value, label: t(`tagSubject.${value}`) }))}
      />
      <OptionSelect
        name="inBody"
        texts="inBody"
        options={['none', 'top', 'bottom']}
        value={action.inBody ?? 'none'}
        onChange={(place) => onChange(withOptional(action, 'inBody', place === 'none' ? '' : place))}
      />
    </Group>
  );
}

interface OptionSelectProps<Value> {
  /** The label's translation key, under `action.field`. */
  readonly name: string;
  /** The prefix of the option labels' translation keys. */
  readonly texts: string;
  /** The translation key of the empty option, under `texts`. */
  readonly unset?: string;
  readonly options: readonly Value[];
  readonly value: Value;
  onChange(value: Value): void;
}

export function OptionSelect<Value extends string>({
  name,
  texts,
  unset,
  options,
  value,
  onChange,
}: OptionSelectProps<Value>) {
  const { t } = useTranslation();
  return (
    <NativeSelect
      aria-label={t(`action.field.${name}`)}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value as Value)}
      data={options.map((option: string) => ({ value: option, label: t(`${texts}.${option || unset}`) }))}
    />
  );
}

/** Sets an optional property, or removes it if the value is empty. */
export function withOptional<T extends object, Key extends keyof T>(
  object: T,
  key: Key,
  value: T[Key] | '',
): T {
  const { [key]: _, ...others } = object;
  return (value === '' ? others : { ...others, [key]: value }) as T;
}
