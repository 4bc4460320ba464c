/** The parts that all steps of the cloud setup guide share. */

import { Button } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useMutation } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import type { CloudGuide, CloudServerRow } from '#ui/api/types.ts';
import { actionProps } from '#ui/components/buttons.tsx';
import { saveFile } from '#ui/components/files.ts';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { LongText, StatusBadge } from '#ui/components/text.tsx';

export interface StepProps {
  readonly number: number;
  readonly server: CloudServerRow;
  readonly guide: CloudGuide;
}

interface CloudStepProps {
  readonly number: number;
  readonly title: string;
  readonly text: ReactNode;
  /** Null if the gateway cannot determine this. */
  readonly done: boolean | null;
  readonly children?: ReactNode;
}

/** One step of the guide, with its number, purpose, status and controls. */
export function CloudStep({ number, title, text, done, children }: CloudStepProps) {
  const { t } = useTranslation();
  const badge = done !== null && (
    <StatusBadge tone={done ? 'good' : 'none'}>{t(done ? 'cloud.done' : 'cloud.toDo')}</StatusBadge>
  );
  return (
    <Card title={`${number}. ${title}`} aside={badge} align="flex-start">
      <LongText>{text}</LongText>
      {children}
    </Card>
  );
}

interface ScriptButtonProps {
  readonly name: string;
  readonly script: 'connect' | 'undo';
  readonly disabled?: boolean;
}

/** Downloads a script for Exchange Online. */
export function ScriptButton({ name, script, disabled = false }: ScriptButtonProps) {
  const { t } = useTranslation();
  const download = useMutation({
    async mutationFn() {
      const { fileName, text } = await api.cloudGuide.script.mutate({ name, what: script });
      // The script is ASCII, so `btoa` is safe.
      saveFile({ fileName, mediaType: 'text/plain', base64: btoa(text) });
    },
  });
  return (
    <>
      <Button
        variant={script === 'undo' ? 'default' : 'filled'}
        leftSection={<IconDownload size={16} aria-hidden />}
        disabled={disabled}
        {...actionProps(download)}
      >
        {t(`cloud.script.${script}`)}
      </Button>
      <ErrorNotice error={download.error} />
    </>
  );
}

/** Commands to run in PowerShell. */
export function Commands({ lines }: { lines: readonly string[] }) {
  return <pre className="sg-source sg-mail-source">{lines.join('\n')}</pre>;
}
