/** The operand field for each kind of condition. */

import { Group, TagsInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { type FieldProps, NumberField, TextField } from '#ui/components/fields.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { splitList } from '#ui/components/use-form.ts';
import { type ConditionField, conditionText, type SingleKind } from './condition-kinds.ts';
import type { Content } from './content-condition.ts';
import { ContentValue } from './content-value.tsx';
import {
  type AttributeCondition,
  AttributeValue,
  type GroupCondition,
  GroupValue,
} from './directory-value.tsx';
import { findAddressLists, useLists, useOwnListNames } from './policy-context.ts';
import { focusIfEmpty } from './shared-fields.tsx';
import { type Time, TimeValue } from './time-value.tsx';
import { withOptional } from './with-optional.ts';

interface ConditionValueProps extends FieldProps<unknown> {
  readonly field: ConditionField;
  readonly kind: SingleKind;
  readonly commands: readonly string[];
}

const MEGABYTE = 1024 * 1024;

/**
 * Splits `a@x, Bob <b@x>` into two addresses. Text with other words, quotes or regular expressions is left whole; the server
 * also parses it as a list.
 */
function splitPatterns(text: string): string[] {
  const parts = splitList(text);
  const isPlain = (part: string): boolean => /[@.*]/.test(part) && !/["<(/]/.test(part);
  return !text.trim().startsWith('/') && parts.every(isPlain) ? parts : [text.trim()];
}

export function ConditionValue({ field, kind, value, commands, onChange }: ConditionValueProps) {
  const { t } = useTranslation();
  const textLists = useOwnListNames();
  const lists = useLists();
  const label = t('condition.value');
  switch (field.type) {
    case 'nothing':
      return null;
    case 'choice':
      return (
        <SelectField
          label={label}
          value={String(value)}
          onChange={onChange}
          data={field.options.map((option) => ({
            value: option,
            label: conditionText(t, `${kind}.labels.${option}`),
          }))}
        />
      );
    case 'yesno':
      return (
        <SelectField
          label={label}
          value={value === true ? 'yes' : 'no'}
          onChange={(choice) => onChange(choice === 'yes')}
          data={[
            { value: 'yes', label: t('yes') },
            { value: 'no', label: t('no') },
          ]}
        />
      );
    case 'command':
      return (
        <SelectField
          label={label}
          value={String(value)}
          onChange={onChange}
          data={[...new Set(['', ...field.own, ...commands])]}
        />
      );
    case 'text':
      return <TextField label={label} value={String(value)} onChange={onChange} {...focusIfEmpty(value)} />;
    case 'time':
      return <TimeValue weekdays={field.weekdays} value={value as Time} onChange={onChange} />;
    case 'texts':
      return (
        <TagsInput
          label={t('condition.texts')}
          placeholder={t('condition.textsHelp')}
          w={{ base: '100%', sm: 320 }}
          value={[value].flat().map(String)}
          onChange={(tags) => onChange(tags.length === 1 ? tags[0] : tags)}
          data={textLists}
          splitChars={[';']}
        />
      );
    case 'patterns':
      return (
        <TagsInput
          label={t('condition.patterns')}
          data={findAddressLists(lists)}
          {...focusIfEmpty(value)}
          placeholder={t('condition.patternsHelp')}
          w={{ base: '100%', sm: 320 }}
          value={[value].flat().map(String)}
          onChange={(tags) => {
            const list = tags.flatMap(splitPatterns);
            onChange(list.length === 1 ? list[0] : list);
          }}
          splitChars={[';', '\n']}
        />
      );
    case 'count':
      return (
        <NumberField label={label} min={1} allowDecimal={false} value={Number(value)} onChange={onChange} />
      );
    case 'megabytes':
      return (
        <NumberField
          label={label}
          suffix=" MB"
          allowDecimal
          min={0}
          value={Number(value) / MEGABYTE}
          onChange={(megabytes) => onChange(Math.round(megabytes * MEGABYTE))}
        />
      );
    case 'group':
      return <GroupValue value={value as GroupCondition} onChange={onChange} />;
    case 'attribute':
      return <AttributeValue value={value as AttributeCondition} onChange={onChange} />;
    case 'attachment':
      return <AttachmentValue value={value as Attachment} onChange={onChange} />;
    case 'content':
      return <ContentValue field={field} value={value as Content} onChange={onChange} />;
    case 'header':
      return <HeaderValue value={value as Header} onChange={onChange} />;
  }
}

export interface Attachment {
  readonly any?: boolean;
  readonly name?: string;
  readonly type?: string;
  readonly detectedType?: string | readonly string[];
  readonly countOver?: number;
}

const DETECTED_TYPES = ['application/pdf', 'application/zip', 'image/*'];

function AttachmentValue({ value, onChange }: FieldProps<Attachment>) {
  const { t } = useTranslation();
  /** An empty field imposes no constraint. With no constraints, any attachment matches. */
  const update = (name: 'name' | 'type' | 'detectedType', text: string | string[]): void => {
    const { any, [name]: _, ...others } = value;
    const next: Attachment = text === '' ? others : { ...others, [name]: text };
    onChange(Object.keys(next).length === 0 ? { any: true } : next);
  };
  return (
    <Group gap="xs" align="flex-end">
      <TextField
        label={t('condition.attachmentName')}
        value={value.name ?? ''}
        onChange={(input) => update('name', input)}
      />
      <TextField
        label={t('condition.attachmentType')}
        value={value.type ?? ''}
        onChange={(input) => update('type', input)}
      />
      <TagsInput
        label={t('contentRule.detectedType')}
        description={t('contentRule.detectedTypeHelp')}
        w="100%"
        data={DETECTED_TYPES}
        value={[value.detectedType ?? []].flat()}
        onChange={(types) => update('detectedType', types.length > 1 ? types : (types[0] ?? ''))}
      />
    </Group>
  );
}

interface Header {
  readonly name: string;
  readonly matches?: string;
}

function HeaderValue({ value, onChange }: FieldProps<Header>) {
  const { t } = useTranslation();
  const { name, matches } = value;
  return (
    <Group gap="xs" align="flex-end">
      <TextField
        label={t('condition.headerName')}
        value={name}
        onChange={(input) => onChange({ ...value, name: input })}
      />
      <TextField
        label={t('condition.headerMatches')}
        value={matches ?? ''}
        onChange={(input) => onChange(withOptional(value, 'matches', input))}
      />
    </Group>
  );
}
