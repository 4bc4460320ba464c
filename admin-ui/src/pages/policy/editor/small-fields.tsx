/** Fields that several actions have, and those of checking a signature. */
import { Group, NativeSelect, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { Action } from '../../../api/types.ts';
import { NumberField } from '../../../components/number-field.tsx';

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

const addressesIn = (text: string): string[] => text.split(/[\s,;]+/).filter((address) => address !== '');

/** What is typed stays as it is typed: a comma at the end is no address yet. */
export function AddressesField({ addresses, onChange }: AddressesFieldProps) {
  const { t } = useTranslation();
  const [typed, setTyped] = useState(addresses.join(', '));
  return (
    <TextInput
      aria-label={t('action.field.to')}
      placeholder={t('action.field.to')}
      miw={260}
      // Of another action that has moved up into this place.
      value={addressesIn(typed).join() === addresses.join() ? typed : addresses.join(', ')}
      onChange={(event) => {
        setTyped(event.currentTarget.value);
        onChange(addressesIn(event.currentTarget.value));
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
      <NativeSelect
        aria-label={t('action.field.otherwise')}
        value={action.otherwise}
        onChange={(event) =>
          onChange({ ...action, otherwise: event.currentTarget.value as LinkFilesAction['otherwise'] })
        }
        data={(['in-the-mail', 'back-to-sender', 'hold'] as const).map((word) => ({
          value: word,
          label: t(`filesOtherwise.${word}`),
        }))}
      />
    </Group>
  );
}

type VerifyAction = Extract<Action, { do: 'verify' }>;
/** The values of a select are text. */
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
      <NativeSelect
        aria-label={t('action.field.inBody')}
        value={action.inBody ?? 'none'}
        onChange={(event) => {
          const { inBody: _, ...others } = action;
          const place = event.currentTarget.value;
          onChange(place === 'top' || place === 'bottom' ? { ...others, inBody: place } : others);
        }}
        data={['none', 'top', 'bottom'].map((value) => ({ value, label: t(`inBody.${value}`) }))}
      />
    </Group>
  );
}
