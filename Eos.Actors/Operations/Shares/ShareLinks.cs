using System.Buffers.Text;
using System.Text;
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
    /// <summary>Makes the token differ from the code, since other protocols list private entries too.</summary>
    private const string ReadPurpose = " unlocked";

    public static readonly Refusal Invalid = new(Errno.AccessDenied, "this link has expired or was revoked");

    private static readonly Refusal NotAToken = new(Errno.AccessDenied, "a link works only at its own URL");

    private const Activities Reading = Activities.ReadMetadata | Activities.List | Activities.Download;

    public static bool AreEnabled(OperationFacts facts) => TokenRules.GenerationOf(facts.View().Configuration) > 0;

    public static string CodeOf(Share share, OperationFacts facts) =>
        ShareLink.Sign(share.Id, GenerationsOf(share, facts), facts.TokenKey());

    /// <summary>Returns the credential that reads a share. Only the endpoint gets it.</summary>
    public static string TokenOf(Share share, OperationFacts facts) =>
        ShareLink.Sign(share.Id, GenerationsOf(share, facts) + ReadPurpose, facts.TokenKey());

    /// <summary>Returns the credential that creates one file for an upload link. Only the endpoint gets it.</summary>
    public static string UploadTokenOf(Share share, string path, OperationFacts facts)
    {
        var purpose = $".{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(path))}";
        return ShareLink.Sign(share.Id, GenerationsOf(share, facts) + purpose, facts.TokenKey()) + purpose;
    }

    /// <summary>Returns the share of a code, or null if the code is not valid.</summary>
    public static Share? Verify(string code, OperationFacts facts) => Verify(code, "", facts);

    /// <summary>
    /// Maps the bearer of a token to an anonymous caller who can only read the share, or else to the share's owner, who
    /// can only create one file.
    /// </summary>
    public static Mapped Identify(Credentials bearer, OperationFacts facts)
    {
        var nobody = VirtualIdentity.Nobody(bearer.Host, bearer.App);
        if (Verify(bearer.Token, ReadPurpose, facts) is { IsUpload: false } share)
            return new(nobody with { Link = share.Id, Scopes = new([new(Reading, "/")]) }, null);
        if (Verify(bearer.Token, facts) is not null)
            return new(nobody, NotAToken);
        if (
            bearer.Token.Split('.') is not [var code, var encoded]
            || Verify(code, $".{encoded}", facts) is not { IsUpload: true } upload
            || ShareWalk.FindOwner(upload, bearer.Host, facts) is not { } owner
        )
            return new(nobody, Invalid);

        var path = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(encoded));
        var scopes = new Scopes([new(Activities.ReadMetadata | Activities.Upload, path)]);
        var caller = owner.Caller with { App = bearer.App, IsSudoer = false };
        var lineage = Lineage.OfShare(upload.Owner, facts.Instance());
        return new(owner with { Caller = caller, Proof = Proof.Macaroon, Scopes = scopes, Lineage = lineage }, null);
    }

    private static Share? Verify(string code, string purpose, OperationFacts facts) =>
        ShareTable.Of(facts.Instance()).Find(ShareLink.IdOf(code), facts.Now) is { Kind: ShareKind.Link } share
        && AreEnabled(facts)
        && new[] { facts.TokenKey(), facts.OtherTokenKey() }.Any(key =>
            key is not null && ShareLink.IsSigned(code, GenerationsOf(share, facts) + purpose, key)
        )
            ? share
            : null;

    private static string GenerationsOf(Share share, OperationFacts facts) =>
        $"{TokenRules.GenerationOf(facts.View().Configuration)} {Lineage.OfUser(share.Owner, facts.Instance())}";
}
