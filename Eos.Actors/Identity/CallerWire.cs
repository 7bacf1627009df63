using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Wire;

namespace Eos.Identity;

/// <summary>Encodes a caller. A caller with only a uid and a gid takes two fields.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CallerWire
{
    public static readonly Shape<string> NameShape = new("name", (v, w) => w.Text(1, v), r => r.Text(1));

    private static readonly Shape<TokenIssuer> IssuerCodec = new(
        "token-issuer",
        (v, w) =>
        {
            w.UInt(1, v.Uid);
            w.UInt(2, v.Gid);
            if (!v.Gids.IsEmpty)
                w.UInts(3, [.. v.Gids.Select(g => (ulong)g)]);
            w.Parts(4, NameShape, v.Groups);
        },
        r => new TokenIssuer(r.UInt32(1), r.UInt32(2), ToIds(r.UInts(3)), r.Parts(4, NameShape))
    );

    private static readonly Shape<TokenGrant> GrantCodec = new(
        "token-grant",
        (v, w) =>
        {
            w.Text(1, v.Permission);
            w.Parts(2, NameShape, v.Paths);
            w.Flag(3, v.Tree);
            w.Part(4, IssuerCodec, v.Issuer);
            w.Part(5, IssuerCodec, v.DirectoryOwner);
        },
        r => new TokenGrant(r.Text(1), r.Parts(2, NameShape), r.Flag(3))
        {
            Issuer = r.OptionalPart(4, IssuerCodec),
            DirectoryOwner = r.OptionalPart(5, IssuerCodec),
        }
    );

    private static readonly Shape<SpaceRule> RuleCodec = new(
        "space-rule",
        (v, w) =>
        {
            w.Text(1, v.Space);
            w.Text(2, v.Key);
            w.Text(3, v.Value);
        },
        r => new SpaceRule(r.Text(1), r.Text(2), r.Text(3))
    );

    private static readonly Shape<LinkedAttribute> LinkedCodec = new(
        "linked-attribute",
        (v, w) =>
        {
            w.Text(1, v.Link);
            w.Text(2, v.Key);
            w.Text(3, v.Value);
        },
        r => new LinkedAttribute(r.Text(1), r.Text(2), r.SharedText(3))
    );

    private static readonly Shape<VersionAccess> VersionsCodec = new(
        "version-access",
        (v, w) =>
        {
            w.UInt(1, v.Directory.Value);
            w.Flag(2, v.MayRead);
            w.Flag(3, v.MayRemove);
        },
        r => new VersionAccess(new(r.UInt(1)), r.Flag(2), r.Flag(3))
    );

    private static readonly Shape<ShareGrant> ShareGrantCodec = new(
        "share-grant",
        (v, w) =>
        {
            w.Text(1, v.Share);
            w.Part(2, IssuerCodec, v.Owner);
            w.Flag(3, v.IsWritable);
            w.UInt(4, (ulong)v.Reach);
            w.UInt(5, v.Entry);
        },
        r => new ShareGrant(r.Text(1), r.Part(2, IssuerCodec), r.Flag(3), (ShareReach)r.UInt(4)) { Entry = r.UInt(5) }
    );

    private static readonly Shape<ShareScope> ShareScopeCodec = new(
        "share-scope",
        (v, w) =>
        {
            w.UInt(1, v.Directory.Value);
            w.Parts(2, ShareGrantCodec, v.Grants);
            w.Flag(3, v.IsExclusive);
        },
        r => new ShareScope(new(r.UInt(1)), r.Parts(2, ShareGrantCodec), r.Flag(3))
    );

    public static readonly Shape<Caller> Shape = new(
        "caller",
        (v, w) =>
        {
            w.UInt(1, v.Uid);
            w.UInt(2, v.Gid);
            if (!v.Gids.IsEmpty)
                w.UInts(4, [.. v.Gids.Select(g => (ulong)g)]);
            w.Flag(5, v.IsSudoer);
            w.Parts(6, NameShape, v.Groups);
            w.Text(7, v.Key);
            w.Text(8, v.App);
            w.Part(9, GrantCodec, v.Token);
            w.Text(10, v.Auth);
            w.Parts(13, RuleCodec, v.SpaceRules);
            w.Parts(14, LinkedCodec, v.Links);
            w.UInt(15, (ulong)v.AsksAt);
            w.Text(16, v.LockIds);
            w.Flag(20, v.IsExpiryPaused);
            w.Part(21, VersionsCodec, v.Versions);
            w.Flag(22, v.IsLent);
            w.UInt(23, v.Linked?.Home.Value ?? 0);
            w.UInt(24, v.Linked?.File.Value ?? 0);
            w.Optional(25, v.Grant?.Grantee);
            w.Flag(26, v.Grant?.IsReadOnly ?? false);
            w.Parts(27, ShareScopeCodec, v.Shares);
            w.Flag(28, v.HasNoModes);
        },
        r => new Caller(r.UInt32(1), r.UInt32(2))
        {
            Gids = ToIds(r.UInts(4)),
            IsSudoer = r.Flag(5),
            Groups = r.Parts(6, NameShape),
            Key = r.Text(7),
            App = r.Text(8),
            Token = r.OptionalPart(9, GrantCodec),
            Auth = r.Text(10),
            SpaceRules = r.Parts(13, RuleCodec),
            Links = r.Parts(14, LinkedCodec),
            AsksAt = (long)r.UInt(15),
            LockIds = r.Text(16),
            IsExpiryPaused = r.Flag(20),
            Versions = r.OptionalPart(21, VersionsCodec),
            IsLent = r.Flag(22),
            Linked = r.UInt(24) == 0 ? null : new(new(r.UInt(23)), new(r.UInt(24))),
            Grant = r.Optional(25) is { } grantee ? new(checked((uint)grantee), r.Flag(26)) : null,
            Shares = r.Parts(27, ShareScopeCodec),
            HasNoModes = r.Flag(28),
        }
    );

    private static ImmutableArray<uint> ToIds(ImmutableArray<ulong> values) =>
        values.IsEmpty ? [] : [.. values.Select(v => checked((uint)v))];
}
