/** Edits one condition: its kind and operand or, for a group, its nested conditions. */

import { Group, Stack } from '@mantine/core';
import { IconPlus, IconX } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import type { Condition } from '#ui/api/types.ts';
import { IconButton, SubtleButton } from '#ui/components/buttons.tsx';
import type { FieldProps } from '#ui/components/fields.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { timeZone } from '#ui/components/time-zone.ts';
import {
  type ConditionGroup,
  type ConditionKind,
  type ConditionKinds,
  conditionText,
  conditionValue,
  createCondition,
  getConditionKind,
  isGroup,
  type SingleKind,
  useConditionKinds,
} from './condition-kinds.ts';
import { ConditionValue } from './condition-value.tsx';
import { NEW_CONTENT } from './content-condition.ts';

interface ConditionEditorProps {
  readonly condition: Condition;
  readonly commands: readonly string[];
  onChange(condition: Condition): void;
  onRemove?: () => void;
}

const GROUPS: readonly ConditionGroup[] = ['all', 'any', 'not'];
/** The heading under which each kind is offered. The order is that of the list. */
const HEADINGS: Readonly<Record<SingleKind, string>> = {
  direction: 'general',
  always: 'general',
  sender: 'people',
  recipient: 'people',
  group: 'people',
  attribute: 'people',
  enrolled: 'people',
  senderIsOurs: 'people',
  exceptSender: 'people',
  exceptRecipient: 'people',
  lookAlike: 'people',
  firstContact: 'people',
  visibleRecipientsOver: 'people',
  subjectContains: 'subject',
  command: 'subject',
  label: 'subject',
  sensitivity: 'subject',
  priority: 'subject',
  header: 'subject',
  content: 'content',
  attachment: 'content',
  sizeOver: 'content',
  isCalendar: 'content',
  isBounce: 'content',
  nullSender: 'content',
  possible: 'encryption',
  isEncrypted: 'encryption',
  isSigned: 'encryption',
  protectedConversation: 'encryption',
  pdfPassword: 'encryption',
  webmailAccount: 'encryption',
  time: 'arrival',
  listener: 'arrival',
  submittedBy: 'arrival',
  peerTls: 'arrival',
  spf: 'arrival',
  dkim: 'arrival',
  dmarc: 'arrival',
};
const SECTIONS = [...Map.groupBy(Object.keys(HEADINGS) as SingleKind[], (kind) => HEADINGS[kind])];
const NEW_CONDITION: Condition = { direction: 'outgoing' };

/** The condition that replaces `condition` when the operator chooses another kind. */
function withKind(condition: Condition, next: ConditionKind, kinds: ConditionKinds): Condition {
  if (next === 'not') return { not: NEW_CONDITION };
  if (next === 'content') return { content: NEW_CONTENT };
  if (next === 'time') return createCondition(next, { ...(kinds.time.begin as object), zone: timeZone() });
  if (!isGroup(next)) return createCondition(next, kinds[next].begin);
  // Switching between `all` and `any` keeps the members.
  const kind = getConditionKind(condition);
  return createCondition(next, kind === 'all' || kind === 'any' ? conditionValue(condition) : [condition]);
}

export function ConditionEditor({ condition, commands, onChange, onRemove }: ConditionEditorProps) {
  const { t } = useTranslation();
  const kind = getConditionKind(condition);
  const kinds = useConditionKinds();
  const value = conditionValue(condition);
  const kindSelect = (
    <KindSelect value={kind} onChange={(next) => onChange(withKind(condition, next, kinds))} />
  );
  const removeButton = onRemove && (
    <IconButton icon={IconX} label={t('condition.remove')} onClick={onRemove} />
  );
  if (isGroup(kind)) {
    return (
      <div className="sg-group">
        <Group gap="xs" align="flex-end">
          {kindSelect}
          {removeButton}
        </Group>
        {kind !== 'not' ? (
          <Members
            members={value as Condition[]}
            commands={commands}
            onChange={(members) => onChange(createCondition(kind, members))}
          />
        ) : (
          <Stack mt="xs">
            <ConditionEditor
              condition={value as Condition}
              commands={commands}
              onChange={(inner) => onChange(createCondition(kind, inner))}
            />
          </Stack>
        )}
      </div>
    );
  }
  return (
    <Group gap="xs" align="flex-end" className={removeButton && 'sg-editor-line'}>
      {kindSelect}
      <ConditionValue
        field={kinds[kind].field}
        kind={kind}
        value={value}
        commands={commands}
        onChange={(next) => onChange(createCondition(kind, next))}
      />
      {removeButton}
    </Group>
  );
}

function KindSelect({ value, onChange }: FieldProps<ConditionKind>) {
  const { t } = useTranslation();
  return (
    <SelectField
      label={t('condition.kind')}
      value={value}
      onChange={onChange}
      data={[
        ...SECTIONS.map(([heading, members]) => ({
          group: t(`condition.heading.${heading}`),
          items: members.map((option) => ({ value: option, label: conditionText(t, `${option}.name`) })),
        })),
        {
          group: t('condition.heading.combine'),
          items: GROUPS.map((option) => ({ value: option, label: t(`condition.${option}`) })),
        },
      ]}
    />
  );
}

interface MembersProps {
  readonly members: readonly Condition[];
  readonly commands: readonly string[];
  onChange(members: Condition[]): void;
}

function Members({ members, commands, onChange }: MembersProps) {
  const { t } = useTranslation();
  return (
    <Stack gap="xs" mt="xs" align="flex-start">
      {members.map((member, index) => (
        <ConditionEditor
          // biome-ignore lint/suspicious/noArrayIndexKey: conditions are identified only by position.
          key={index}
          condition={member}
          commands={commands}
          onChange={(changed) => onChange(members.with(index, changed))}
          onRemove={() => onChange(members.toSpliced(index, 1))}
        />
      ))}
      <SubtleButton
        leftSection={<IconPlus size={15} aria-hidden />}
        onClick={() => onChange([...members, NEW_CONDITION])}
      >
        {t('condition.add')}
      </SubtleButton>
    </Stack>
  );
}
