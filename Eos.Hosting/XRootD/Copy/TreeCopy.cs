using Eos.Api;
using Eos.Gateway;
using Eos.Host.Authentication;
using Eos.Identity;

namespace Eos.Host.XRootD;

/// <summary>
/// `xrdcp -r` 5.5 appends names to the whole URL, so they land behind the token: it uploads `tree/d/f` as
/// `/eos/dev/f?authz=TOKEN/tree/d`. Tokens have no slash, which shows where the names begin.
/// </summary>
internal static class TreeCopy
{
    private const int WholeUrl = -1;

    /// <summary>Sends the client to the URL that it means; null: its URL is in order.</summary>
    public static Reply? Redirect(Request open, (string Host, int Port) here)
    {
        var value = RootPath.Parse(open.Text).Value("authz");
        var slash = value.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || !IsToken(ClaimRules.BareToken(value[..slash])))
            return null;

        var path = open.Text.Split('?')[0];
        var isUpload = ((OpenOptions)open.UInt16(6) & OpenOptions.Writing) != 0;
        var meant = path.Insert(isUpload ? path.LastIndexOf('/') : path.Length, value[slash..]);
        return Reply.Redirect($"root://{RootHost.Write(here)}/{meant}", WholeUrl, $"authz={value[..slash]}");
    }

    private static bool IsToken(string text) =>
        SignedToken.IsToken(text) || Macaroon.IsOne(text) || IssuerTokens.IsOne(text);
}
