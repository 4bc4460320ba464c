/** Procedures for the user directory: imported lists, user lookups and the seat count. */

import { gzipSync } from 'node:zlib';
import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { referralServersSchema } from '#domain/users/directories.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { listFileInput } from '#node/admin/server/api/file-input.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';
import { describeImport } from './describe-import.ts';
import { ENCODINGS } from './import-types.ts';
import { fileDigest } from './open-table.ts';

const VALUES_MAX = 500; // Suggested while typing.

const listName = singleLineString(60).regex(/^[^/]*$/, FIELD_MESSAGES.nameWithoutSlash);

const fileInput = z.strictObject({
  /** CSV, xlsx or LDIF, optionally gzipped. */
  base64: listFileInput().min(1), // About 200 MB of text when compressed.
  list: listName.default(''),
  isPartial: z.boolean().default(false),
  encoding: z.enum(ENCODINGS).nullable().default(null),
  columns: z.array(singleLineString(200)).max(100).default([]),
  /** What to read a column as, by its header or its position, such as `#3`. */
  mapping: z
    .record(singleLineString(200), singleLineString(200))
    .refine((mapping) => Object.keys(mapping).length <= 1000, FIELD_MESSAGES.tooManyColumns)
    .default({}),
  sheet: singleLineString(100).nullable().default(null),
  seats: z.boolean().default(false),
  /** Whether to keep aliases, groups and attributes in a list that rules can use. */
  forRules: z.boolean().default(true),
  allRows: z.boolean().default(false),
});

const directoryServer = z.strictObject({
  server: singleLineString(500).regex(/^ldaps?:\/\/[^\s/?#@]+\/?$/, FIELD_MESSAGES.ldapsServer),
  startTls: z.boolean().default(false),
  authority: z.string().max(100_000).nullable().default(null),
  user: z
    .strictObject({ dn: singleLineString(500).min(1), password: z.string().max(1000) })
    .nullable()
    .default(null),
  base: singleLineString(500).default(''),
  filter: singleLineString(1000).default(''),
});

const certificatesInput = directoryServer.extend({ alsoSmime: z.boolean().default(false) });

const toImportRequest = ({ base64, ...rest }: z.infer<typeof fileInput>) => ({
  ...rest,
  bytes: Buffer.from(base64, 'base64'),
});

/** A query about users that the rule editor needs too. */
const ruleEditorProcedure = queryProcedure({
  access: 'people',
  roles: ['user-operator', 'policy-operator'],
  additionalAreas: ['rules'],
  scope: 'gateway',
  supportsPastView: true,
  discloses: 'nothing',
});

export const directoryRouter = router({
  lists: ruleEditorProcedure.query(({ ctx }) => ctx.services.directory.lists()),

  /** The groups and attributes available to rules. */
  names: queryProcedure({
    access: 'people',
    roles: ['user-operator', 'policy-operator'],
    additionalAreas: ['rules'],
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(async ({ ctx }) => {
    const { groups, attributes } = await ctx.services.directory.names();
    return {
      groups,
      attributes: Object.entries(attributes).map(([name, values]) => {
        return { name, values: values.toSorted().slice(0, VALUES_MAX) };
      }),
    };
  }),

  /** A user's groups and attributes, as the rules see them. */
  about: ruleEditorProcedure
    .input(z.strictObject({ address: singleLineString(320) }))
    .query(({ ctx, input }) => ctx.services.directory.about(input)),

  /** Like `about`, with the source of each fact. */
  person: ruleEditorProcedure
    .input(z.strictObject({ address: singleLineString(320) }))
    .query(({ ctx, input }) => ctx.services.directory.getUser(input)),

  /** Changes nothing and does not store the credentials. Returns a gzipped file for `preview` and `import`. */
  read: mutationProcedure({ access: 'people', scope: 'gateway', discloses: 'nothing', expensive: true })
    .input(
      directoryServer.extend({
        what: z.enum(['people', 'groups']).default('people'),
        columns: z.array(singleLineString(100)).max(100).default([]),
        follow: referralServersSchema,
      }),
    )
    .mutation(async ({ ctx, input }) => {
      const { file, notAsked } = await ctx.services.directory.read(input);
      return { base64: gzipSync(file).toString('base64'), notAsked };
    }),

  /** Changes nothing. */
  preview: queryProcedure({
    access: 'people',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
    expensive: true,
  })
    .input(fileInput)
    .mutation(({ ctx, input }) => ctx.services.directory.preview(toImportRequest(input))),

  import: mutationProcedure({
    access: 'people',
    scope: 'organisation',
    discloses: 'nothing',
    expensive: true,
    sensitiveAction: defineExposure<z.infer<typeof fileInput> & { confirmed: boolean }>('change-directory', {
      when: ({ forRules }) => forRules,
      // The admin UI and the CLI compress differently, and ask for different rows in the result.
      approvalScope: async ({ base64, list, isPartial, encoding, columns, mapping, sheet, seats }) => ({
        list,
        isPartial,
        encoding,
        columns,
        mapping,
        sheet,
        seats,
        file: await fileDigest(Buffer.from(base64, 'base64')),
      }),
      async describe({ confirmed, ...input }, { directory }) {
        const request = toImportRequest({ ...input, allRows: false });
        const preview = await directory.preview(request);
        if (preview.mustConfirm && !confirmed) throw new AdminRefusal('not-allowed', 'lists.largeChange');
        return describeImport(preview, await fileDigest(request.bytes));
      },
    }),
  })
    .input(fileInput.extend({ confirmed: z.boolean().default(false), reason: optionalReason }))
    .mutation(({ ctx, input: { reason: auditReason, confirmed, ...upload } }) => {
      // A token may be limited to the lists.
      if (upload.seats && !ctx.caller?.procedures.has('people.enrollList'))
        throw new AdminRefusal('not-allowed', 'lists.seatsNeedAccess');
      return ctx.services.directory.import(
        { ...toImportRequest(upload), confirmed },
        actorFromContext(ctx, auditReason),
      );
    }),

  remove: mutationProcedure({
    access: 'people',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-directory',
  })
    .input(z.strictObject({ list: listName.min(1), reason }))
    .mutation(forwardTo((services) => services.directory.remove)),

  /** Changes nothing. */
  certificates: mutationProcedure({
    access: 'people',
    scope: 'gateway',
    discloses: 'nothing',
    expensive: true,
  })
    .input(certificatesInput)
    .mutation(({ ctx, input }) => ctx.services.directory.certificates(input)),

  writeCertificates: mutationProcedure({
    access: 'people',
    scope: 'gateway',
    discloses: { recordedAs: 'DirectoryCertificatesWritten' },
    expensive: true,
  })
    .input(certificatesInput.extend({ reason: optionalReason }))
    .mutation(forwardTo((services) => services.directory.writeCertificates)),

  seats: queryProcedure({
    access: 'people',
    roles: ['user-operator', 'system-operator'],
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.directory.seats()),
});
