using Eos.Kernel;
using Eos.Wire;
using static Eos.Api.GatewayWire;
using static Eos.Api.KeyProtocol;

namespace Eos.Api;

/// <summary>Serializes the messages of <see cref="KeyProtocol"/>.</summary>
internal static class KeyWire
{
    public static readonly Shape<KeyRange> Range = new(
        "key-range",
        (v, w) =>
        {
            w.Text(1, v.From);
            w.Text(2, v.AfterVersion);
            w.UInt(3, (uint)v.Limit);
            w.Flag(4, v.WithVersions);
        },
        r => new KeyRange(r.Text(1), r.Text(2), (int)r.UInt32(3), r.Flag(4))
    );

    public static readonly Shape<KeyRow> Row = new(
        "key-row",
        (v, w) =>
        {
            w.Text(1, v.Key);
            w.Part(2, RecordShapes.File, v.File);
            w.Flag(3, v.IsLatest);
            w.UInt(4, v.Folder.Value);
        },
        r => new KeyRow(r.Text(1), r.OptionalPart(2, RecordShapes.File), r.Flag(3)) { Folder = new(r.UInt(4)) }
    );

    public static readonly Shape<KeyChange> Change = new(
        "key-change",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Action);
            w.UInt(2, (ulong)v.Versioning);
            w.Text(3, v.Source);
            w.Text(4, v.Version);
            w.Flag(5, v.Expects is not null);
            w.Value(6, KernelShapes.Open, v.Expects.GetValueOrDefault());
            w.Map(7, v.Attributes);
            w.Flag(8, v.BypassesGovernance);
            w.Text(80, v.Voucher);
        },
        r => new KeyChange((KeyAction)r.UInt(1), (BucketVersioning)r.UInt(2))
        {
            Source = r.Text(3),
            Version = r.Text(4),
            Expects = (r.Flag(5), r.Part(6, KernelShapes.Open)) is (true, var open) ? open : null,
            Attributes = r.Map(7),
            BypassesGovernance = r.Flag(8),
            Voucher = r.Text(80),
        }
    );

    private static readonly Shape<KeyAddress> Address = new(
        "key-address",
        (v, w) =>
        {
            w.Text(1, v.Bucket);
            w.UInt(2, v.BucketId.Value);
            w.Text(3, v.Key);
            w.Text(4, v.Upload);
            w.Text(5, v.UploadOf);
        },
        r => new KeyAddress(r.Text(1), new DirectoryId(r.UInt(2)), r.Text(3))
        {
            Upload = r.Text(4),
            UploadOf = r.Text(5),
        }
    );

    private static readonly Shape<PolicyRequest> Policy = new(
        "policy-request",
        (v, w) =>
        {
            w.Text(1, string.Join(' ', v.Actions));
            w.Flag(2, v.Key is not null);
            w.Text(3, v.Key ?? "");
            w.Map(4, v.Context);
            w.Text(5, string.Join(' ', v.SideActions));
        },
        r => new PolicyRequest(
            [.. r.Text(1).Split(' ')],
            (r.Flag(2), r.Text(3)) is (true, var key) ? key : null,
            r.Map(4)
        )
        {
            SideActions = [.. r.Text(5).Split(' ', StringSplitOptions.RemoveEmptyEntries)],
        }
    );

    public static readonly Shape<GrantQuery> Grant = new(
        "grant-query",
        (v, w) =>
        {
            w.Part(1, Address, v.At);
            w.UInt(2, (ulong)v.Right);
            w.Flag(3, v.Version is not null);
            w.Text(4, v.Version ?? "");
            w.Part(5, Policy, v.Policy);
            w.Flag(6, v.IsPolicyOnly);
        },
        r => new GrantQuery(
            r.Part(1, Address),
            (S3Right)r.UInt(2),
            (r.Flag(3), r.Text(4)) is (true, var version) ? version : null
        )
        {
            Policy = r.OptionalPart(5, Policy),
            IsPolicyOnly = r.Flag(6),
        }
    );

    private static readonly Shape<UploadRow> Upload = new(
        "upload-row",
        (v, w) =>
        {
            w.Text(1, v.Id);
            w.Text(2, v.Key);
            w.Value(3, RecordShapes.Owner, v.Owner);
            w.At(4, v.Began);
        },
        r => new UploadRow(r.Text(1), r.Text(2), r.Part(3, RecordShapes.Owner), r.At(4))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            KeyRequest<FindKey>(
                "gw.find-key",
                (m, w) =>
                {
                    w.Text(3, m.Version);
                    w.Flag(4, m.WantsBucket);
                    w.Flag(5, m.Opens);
                    w.Flag(6, m.TakesBytes);
                },
                r =>
                    new(HeadOf(r), ReadAddress(r), r.Text(3))
                    {
                        WantsBucket = r.Flag(4),
                        Opens = r.Flag(5),
                        TakesBytes = r.Flag(6),
                    }
            ),
            KeyRequest<PrepareKey>(
                "gw.prepare-key",
                (m, w) => w.Part(3, CachedBucket.Codec, m.Bucket),
                r => new(HeadOf(r), ReadAddress(r)) { Bucket = r.OptionalPart(3, CachedBucket.Codec) }
            ),
            KeyRequest<CheckOwner>("gw.check-owner", (_, _) => { }, r => new(HeadOf(r), ReadAddress(r))),
            KeyRequest<DropUpload>("gw.drop-upload", (_, _) => { }, r => new(HeadOf(r), ReadAddress(r))),
            KeyRequest<ChangeKey>(
                "gw.change-key",
                (m, w) => w.Part(3, Change, m.Change),
                r => new(HeadOf(r), ReadAddress(r), r.Part(3, Change))
            ),
            KeyRequest<ListKeys>(
                "gw.list-keys",
                (m, w) =>
                {
                    w.Text(3, m.Delimiter);
                    w.Part(4, Range, m.Range);
                },
                r => new(HeadOf(r), ReadAddress(r), r.Text(3), r.Part(4, Range))
            ),
            KeyRequest<ListUploads>(
                "gw.list-uploads",
                (m, w) => w.Text(3, m.After),
                r => new(HeadOf(r), ReadAddress(r), r.Text(3))
            ),
            Reply<KeyFound>(
                "gw.key-found",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Part(3, RecordShapes.File, m.File);
                    w.Part(4, RecordShapes.Directory, m.Bucket);
                    w.Part(5, RedirectCodec, m.Opened);
                    w.Flag(6, m.TakesVersionIds);
                },
                r =>
                    new(OpOf(r), r.Text(2), r.OptionalPart(3, RecordShapes.File))
                    {
                        Bucket = r.OptionalPart(4, RecordShapes.Directory),
                        Opened = r.OptionalPart(5, RedirectCodec),
                        TakesVersionIds = r.Flag(6),
                    }
            ),
            Reply<KeyListing>(
                "gw.key-listing",
                (m, w) =>
                {
                    w.Parts(2, Row, m.Rows);
                    w.Part(3, Range, m.Next);
                },
                r => new(OpOf(r), r.Parts(2, Row), r.OptionalPart(3, Range))
            ),
            Reply<UploadListing>(
                "gw.upload-listing",
                (m, w) =>
                {
                    w.Parts(2, Upload, m.Rows);
                    w.Flag(3, m.More);
                },
                r => new(OpOf(r), r.Parts(2, Upload), r.Flag(3))
            ),
        ];

    private static KeyAddress ReadAddress(FieldReader r) => r.Part(2, Address);

    private static Manifest KeyRequest<T>(string name, Action<T, FieldWriter> write, Func<FieldReader, T> read)
        where T : class, IKeyRequest =>
        Request(
            name,
            (m, w) =>
            {
                w.Part(2, Address, m.At);
                write(m, w);
            },
            read
        );
}
