/** The fields about the mail that is only tried: a message file, or what conditions look at. */
import {
  Button,
  CloseButton,
  FileButton,
  Group,
  NativeSelect,
  SimpleGrid,
  Switch,
  Text,
  Textarea,
  TextInput,
} from '@mantine/core';
import { IconMail } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { NumberField } from '../../components/number-field.tsx';
import type { Sketch } from './dry-run-mail.ts';
import { conditionText, useConditionKinds } from './editor/condition-kinds.ts';

interface DryRunFieldsProps {
  readonly sketch: Sketch;
  onChange(part: Partial<Sketch>): void;
}

export function DryRunFields({ sketch, onChange }: DryRunFieldsProps) {
  const { t } = useTranslation();
  const isStated = sketch.file === null;
  return (
    <>
      <MessageFile file={sketch.file} onChange={(file) => onChange({ file })} />
      <Textarea
        label={t('dryRun.recipients')}
        description={t(isStated ? 'dryRun.recipientsHelp' : 'dryRun.envelopeHelp')}
        value={sketch.recipients}
        onChange={(event) => onChange({ recipients: event.currentTarget.value })}
        autosize
        minRows={1}
        required={isStated}
      />
      <SimpleGrid cols={{ base: 1, sm: 2 }}>
        <TextInput
          label={t('dryRun.sender')}
          value={sketch.sender}
          onChange={(event) => onChange({ sender: event.currentTarget.value })}
        />
        {isStated && <StatedFields sketch={sketch} onChange={onChange} />}
        <TextInput
          type="datetime-local"
          label={conditionText(t, 'time.name')}
          value={sketch.receivedAt}
          onChange={(event) => onChange({ receivedAt: event.currentTarget.value })}
        />
        <YesNo kind="peerTls" name="tls" sketch={sketch} onChange={onChange} />
      </SimpleGrid>
    </>
  );
}

function MessageFile({ file, onChange }: { file: File | null; onChange(file: File | null): void }) {
  const { t } = useTranslation();
  if (file !== null) {
    return (
      <Group gap="xs">
        <IconMail size={18} aria-hidden />
        <Text size="sm" className="sg-long">
          {file.name}
        </Text>
        <CloseButton aria-label={t('dryRun.withoutFile')} onClick={() => onChange(null)} />
      </Group>
    );
  }
  return (
    <Group>
      <FileButton accept=".eml,message/rfc822" onChange={onChange}>
        {(props) => (
          <Button variant="default" {...props}>
            {t('dryRun.file')}
          </Button>
        )}
      </FileButton>
    </Group>
  );
}

/** What a message file says by itself. */
function StatedFields({ sketch, onChange }: DryRunFieldsProps) {
  const { t } = useTranslation();
  const kinds = useConditionKinds();
  const line = (name: 'subject' | 'attachment') => (
    <TextInput
      label={t(`dryRun.${name}`)}
      value={sketch[name]}
      onChange={(event) => onChange({ [name]: event.currentTarget.value })}
    />
  );
  const choice = (name: 'priority' | 'sensitivity', before: readonly string[]) => {
    const { field } = kinds[name];
    const options = field.type === 'choice' ? field.options : [];
    return (
      <NativeSelect
        label={conditionText(t, `${name}.name`)}
        value={sketch[name]}
        onChange={(event) => onChange({ [name]: event.currentTarget.value })}
        data={[
          ...before,
          ...options.map((value) => ({ value, label: conditionText(t, `${name}.labels.${value}`) })),
        ]}
      />
    );
  };
  return (
    <>
      {line('subject')}
      <NumberField
        label={t('dryRun.size')}
        value={sketch.sizeKb}
        min={0}
        onChange={(sizeKb) => onChange({ sizeKb })}
      />
      {line('attachment')}
      {choice('priority', [])}
      {choice('sensitivity', [''])}
      <YesNo kind="isEncrypted" name="encrypted" sketch={sketch} onChange={onChange} />
      <YesNo kind="isSigned" name="signed" sketch={sketch} onChange={onChange} />
      <YesNo kind="isCalendar" name="calendar" sketch={sketch} onChange={onChange} />
    </>
  );
}

interface YesNoProps extends DryRunFieldsProps {
  /** The condition that asks for it. */
  readonly kind: 'peerTls' | 'isEncrypted' | 'isSigned' | 'isCalendar';
  readonly name: 'tls' | 'encrypted' | 'signed' | 'calendar';
}

function YesNo({ kind, name, sketch, onChange }: YesNoProps) {
  const { t } = useTranslation();
  return (
    <Switch
      label={conditionText(t, `${kind}.name`)}
      checked={sketch[name]}
      onChange={(event) => onChange({ [name]: event.currentTarget.checked })}
    />
  );
}
