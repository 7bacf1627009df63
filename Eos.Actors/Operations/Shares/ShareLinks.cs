using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>
/// Issues and verifies the codes of links. Like a token, a code ends with the instance's token generation, with its
/// signing key, and when all credentials of its owner are revoked.
/// </summary>
internal static class ShareLinks
{
    public static readonly Refusal Invalid = new(Errno.AccessDenied, "this link has expired or was revoked");

    private const Activities Reading = Activities.ReadMetadata | Activities.List | Activities.Download;

    public static bool AreEnabled(OperationFacts facts) => TokenRules.GenerationOf(facts.View().Configuration) > 0;

    public static string CodeOf(Share share, OperationFacts facts) =>
        ShareLink.Sign(share.Id, GenerationsOf(share, facts), facts.TokenKey());

    /// <summary>Returns the share of a code, or null if the code is not valid.</summary>
    public static Share? Verify(string code, OperationFacts facts) =>
        ShareTable.Of(facts.Instance()).Find(ShareLink.IdOf(code), facts.Now) is { Kind: ShareKind.Link } share
        && AreEnabled(facts)
        && new[] { facts.TokenKey(), facts.OtherTokenKey() }.Any(key =>
            key is not null && ShareLink.IsSigned(code, GenerationsOf(share, facts), key)
        )
            ? share
            : null;

    /// <summary>Maps the bearer of a code to an anonymous caller who can only read the share.</summary>
    public static Mapped Identify(Credentials bearer, OperationFacts facts)
    {
        var nobody = VirtualIdentity.Nobody(bearer.Host, bearer.App);
        return Verify(bearer.Token, facts) is { } share
            ? new(nobody with { Link = share.Id, Scopes = new([new(Reading, "/")]) }, null)
            : new(nobody, Invalid);
    }

    private static string GenerationsOf(Share share, OperationFacts facts) =>
        $"{TokenRules.GenerationOf(facts.View().Configuration)} {Lineage.OfUser(share.Owner, facts.Instance())}";
}
