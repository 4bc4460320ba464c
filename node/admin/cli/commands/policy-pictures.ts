/** The commands for known pictures. They change the draft, so a picture takes effect when the rules are published. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { DESCRIPTION_CHARS_MAX, type KnownPicture } from '#domain/policy/content/known-pictures.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { FILE_BYTES_MAX } from '#node/admin/server/api/file-input.ts';
import { arg, type Commands, command, flag, option, optionalReason, UsageError } from '../core/command.ts';
import { type Lines, printable, table } from '../core/output.ts';
import { valueType } from '../core/values.ts';
import { organisation } from './policy-explain.ts';

const ID_CHARS = 12;
const PUBLISH_HINT = 'To apply this, run sealgate policy publish.';

const pictureId = valueType('ID', (text, label) => {
  if (!/^[0-9a-f]{6,64}$/i.test(text))
    throw new UsageError(`${label} must be at least the first 6 digits of a picture's ID`);
  return text.toLowerCase();
});

const shortId = ({ sha256 }: { readonly sha256: string }): string => sha256.slice(0, ID_CHARS);

function selectPicture<Picture extends { readonly sha256: string }>(
  pictures: readonly Picture[],
  id: string,
): Picture {
  const [picture, other] = pictures.filter(({ sha256 }) => sha256.startsWith(id));
  if (!picture) throw new CommandFailed(`No picture has the ID ${id}.`);
  if (other && other.sha256 !== picture.sha256)
    throw new CommandFailed(`Several pictures have an ID that starts with ${id}.`);
  return picture;
}

/** The known pictures of the draft or, if there is none, of the published rules. */
async function openDraft(api: Api, target: { organisation: string | undefined; reason: string }) {
  const { version, draft, published } = await api.policy.state.query({ organisation: target.organisation });
  const current = (draft ?? published)?.book;
  if (!current) throw new CommandFailed('No rules are published. Start with `policy template`.');
  const { knownPictures = [], ...rest } = current;
  return {
    knownPictures,
    async save(pictures: KnownPicture[]): Promise<void> {
      const book = pictures.length > 0 ? { ...rest, knownPictures: pictures } : rest;
      await api.policy.saveDraft.mutate({ ...target, book, version });
    },
  };
}

type FoundPicture = Output<'policy.findPictures'>[number];

const formatSize = ({ width, height }: FoundPicture): string | null =>
  width > 0 ? `${width} × ${height}` : null;

function describePicture(picture: FoundPicture): string {
  const size = formatSize(picture);
  return `${printable(picture.name)} (${size ? `${size} pixels, ` : ''}ID ${shortId(picture)})`;
}

function describeStatus(
  { sha256, isReadable }: FoundPicture,
  knownPictures: readonly KnownPicture[],
): string {
  if (knownPictures.some((known) => known.sha256 === sha256)) return 'already known';
  return isReadable ? 'readable' : 'unreadable';
}

const formatChoices = (found: readonly FoundPicture[], knownPictures: readonly KnownPicture[]): Lines => [
  table(found, {
    id: shortId,
    pixels: formatSize,
    status: (picture) => describeStatus(picture, knownPictures),
    file: ({ name }) => name || null,
  }),
  'This message has several pictures. Choose one that shows nothing confidential with --id.',
];

export const pictureCommands: Commands = {
  'policy pictures': command({
    summary: 'List the known pictures, which content conditions ignore',
    options: { draft: flag('List those of the draft instead'), organisation },
    supportsAt: true,
    async run({ api, print }, { draft, organisation }) {
      const state = await api.policy.state.query({ organisation });
      if (draft && !state.draft) throw new CommandFailed('There is no draft.');
      const pictures = (draft ? state.draft : state.published)?.book.knownPictures ?? [];
      const isDraftDifferent =
        !draft && state.draft && !isDeepStrictEqual(state.draft.book.knownPictures ?? [], pictures);
      print(
        pictures,
        pictures.length === 0
          ? 'No pictures are known.'
          : table(pictures, { id: shortId, description: ({ description }) => description }),
        isDraftDifferent ? ['The draft changes this list. To see its pictures, add --draft.'] : [],
      );
    },
  }),

  'policy add-picture': command({
    summary: 'Mark a recurring picture, such as a logo, as known in the draft',
    details:
      'FILE is the picture, or a saved message (.eml) that it makes unreadable. If the message has several pictures, they are listed for --id. Without a draft, it starts one from the published rules.',
    args: { file: arg('FILE') },
    options: {
      id: option(pictureId, "Which of the message's pictures to add"),
      description: option('TEXT', 'What the picture shows (default: its file name)'),
      organisation,
      reason: optionalReason,
    },
    async run({ api, print }, { file, id, description, ...target }) {
      const bytes = readFileSync(file);
      if (bytes.length > FILE_BYTES_MAX) throw new CommandFailed(`${file}: larger than 10 MB`);
      const found = await api.policy.findPictures.mutate({ base64: bytes.toString('base64') });
      if (id === undefined && found.every(({ isReadable }) => isReadable))
        throw new CommandFailed('No picture makes this message unreadable.');
      const { knownPictures, save } = await openDraft(api, target);
      // Even if only one picture is unreadable, it may be a confidential screenshot and not the logo that is meant.
      if (found.length > 1 && id === undefined) {
        print({ saved: false, pictures: found }, formatChoices(found, knownPictures));
        return false;
      }
      const selected = selectPicture(found, id ?? '');
      const picture = { ...selected, name: selected.name || basename(file) };
      const known = knownPictures.find(({ sha256 }) => sha256 === picture.sha256);
      if (known) {
        print(
          { saved: false, ...picture, ...known },
          `${describePicture(picture)} is already listed as '${printable(known.description)}'. Nothing was changed.`,
        );
        return true;
      }
      const defaultDescription = picture.name.slice(0, DESCRIPTION_CHARS_MAX).toWellFormed();
      const added = { sha256: picture.sha256, description: description ?? defaultDescription };
      await save([...knownPictures, added]);
      print(
        { saved: true, ...picture, ...added },
        `added ${describePicture(picture)} to the known pictures of the draft as '${printable(added.description)}'`,
        PUBLISH_HINT,
      );
      return true;
    },
  }),

  'policy remove-picture': command({
    summary: 'Remove a known picture from the draft',
    args: { id: arg(pictureId) },
    options: { organisation, reason: optionalReason },
    async run({ api, print }, { id, ...target }) {
      const { knownPictures, save } = await openDraft(api, target);
      const picture = selectPicture(knownPictures, id);
      await save(knownPictures.filter(({ sha256 }) => sha256 !== picture.sha256));
      print(
        { saved: true, ...picture },
        `removed '${printable(picture.description)}' from the known pictures of the draft`,
        PUBLISH_HINT,
      );
    },
  }),
};
