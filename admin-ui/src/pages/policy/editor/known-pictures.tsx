/** Edits the pictures that content conditions ignore. They are added from a picture file or a saved message. */
import { Checkbox, FileButton, Group, Stack, TextInput } from '@mantine/core';
import { IconTrash } from '@tabler/icons-react';
import { useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import type { RuleSet } from '#ui/api/types.ts';
import { IconButton, SecondaryButton } from '#ui/components/buttons.tsx';
import type { FieldProps } from '#ui/components/fields.tsx';
import { fileAsBase64 } from '#ui/components/files.ts';
import { FormDialog } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { Caption, Hint, LongText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';

type KnownPictures = NonNullable<RuleSet['knownPictures']>;
type FoundPicture = Awaited<ReturnType<typeof api.policy.findPictures.mutate>>[number];
type Candidate = FoundPicture & { readonly isKnown: boolean };

const DESCRIPTION_CHARS_MAX = 200;
const SHORT_HASH_CHARS = 12;

export const shortHash = (sha256: string): string => sha256.slice(0, SHORT_HASH_CHARS);

export function KnownPicturesEditor({ value: pictures, onChange }: FieldProps<KnownPictures>) {
  const { t } = useTranslation();
  const resetFile = useRef<() => void>(null);
  const find = useAction(async (file: File): Promise<Candidate[]> => {
    resetFile.current?.(); // So that the same file can be chosen again.
    const found = await api.policy.findPictures.mutate({ base64: await fileAsBase64(file) });
    const candidates = found.map((picture) => ({
      ...picture,
      name: picture.name || file.name,
      isKnown: pictures.some((known) => known.sha256 === picture.sha256),
    }));
    // If any picture needs to be added, the others are listed too, so that the operator does not confuse it with one of them.
    return candidates.some(({ isKnown, isReadable }) => !isKnown && !isReadable) ? candidates : [];
  });
  return (
    <Card title={t('knownPictures.title')}>
      <Hint>{t('knownPictures.text')}</Hint>
      {pictures.map(({ sha256, description }) => (
        <Group key={sha256} gap="sm" wrap="nowrap">
          <div>
            <LongText>{description}</LongText>
            <Caption>{shortHash(sha256)}</Caption>
          </div>
          <IconButton
            icon={IconTrash}
            label={t('knownPictures.remove', { description })}
            onClick={() => onChange(pictures.filter((known) => known.sha256 !== sha256))}
          />
        </Group>
      ))}
      <ErrorNotice error={find.error} />
      {find.data?.length === 0 && <Notice tone="calm">{t('knownPictures.none')}</Notice>}
      <Group>
        <FileButton
          accept="image/*,.eml,message/rfc822"
          resetRef={resetFile}
          onChange={(file) => file && find.mutate(file)}
        >
          {(props) => (
            <SecondaryButton loading={find.isPending} {...props}>
              {t('knownPictures.choose')}
            </SecondaryButton>
          )}
        </FileButton>
      </Group>
      {find.data !== undefined && find.data.length > 0 && (
        <PictureDialog
          found={find.data}
          onAdd={(added) => onChange([...pictures, ...added])}
          onClose={() => find.reset()}
        />
      )}
    </Card>
  );
}

interface PictureDialogProps {
  readonly found: readonly Candidate[];
  onAdd(pictures: KnownPictures): void;
  onClose(): void;
}

/** If there are several pictures, none is preselected, because one may be a scanned document that must not be ignored. */
function PictureDialog({ found, onAdd, onClose }: PictureDialogProps) {
  const { t } = useTranslation();
  const [choices, setChoices] = useState(() =>
    found.map((picture) => ({
      ...picture,
      description: picture.name.slice(0, DESCRIPTION_CHARS_MAX),
      isSelected: found.length === 1,
    })),
  );
  const update = (index: number, change: Partial<(typeof choices)[number]>): void =>
    setChoices(choices.map((choice, i) => (i === index ? { ...choice, ...change } : choice)));
  const selected = choices
    .filter(({ isSelected }) => isSelected)
    .map(({ sha256, description }) => ({ sha256, description: description.trim() }));
  const describe = ({ sha256, width, height, isKnown, isReadable }: Candidate): string => {
    const status = isReadable ? t('knownPictures.readable') : t('knownPictures.unreadable');
    const size = width > 0 ? [`${width} × ${height} px`] : [];
    return [...size, shortHash(sha256), isKnown ? t('knownPictures.known') : status].join(' · ');
  };
  return (
    <FormDialog
      title={t('knownPictures.dialog')}
      explanation={t('knownPictures.explanation')}
      action={t('knownPictures.action')}
      blocked={selected.length === 0 || selected.some(({ description }) => description === '')}
      onSubmit={() => onAdd(selected)}
      onClose={onClose}
    >
      {choices.map(({ description, isSelected, ...picture }, index) => (
        <Stack key={picture.sha256} gap="xs">
          <Checkbox
            label={picture.name}
            classNames={{ label: 'sg-long' }}
            description={describe(picture)}
            disabled={picture.isKnown}
            checked={isSelected}
            onChange={(event) => update(index, { isSelected: event.currentTarget.checked })}
          />
          {isSelected && (
            <TextInput
              label={t('knownPictures.description')}
              required
              maxLength={DESCRIPTION_CHARS_MAX}
              value={description}
              onChange={(event) => update(index, { description: event.currentTarget.value })}
            />
          )}
        </Stack>
      ))}
    </FormDialog>
  );
}
