using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Identity;

namespace Eos.Host.XRootD;

/// <summary>
/// Works around <c>xrdcp -r</c> 5.5, which appends names to the whole URL, after the token: it uploads <c>tree/d/f</c>
/// as <c>/eos/dev/f?authz=TOKEN/tree/d</c>. Tokens contain no slash, so the first one marks the start of the names.
/// </summary>
internal static class TreeCopy
{
    private const int WholeUrl = -1;

    /// <summary>Returns a redirect to the intended URL, or null if the URL needs no correction.</summary>
    public static Reply? Redirect(Request open, RootSession session)
    {
        var value = RootPath.Parse(open.Text).Value("authz");
        var slash = value.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || !IsToken(ClaimRules.UnwrapToken(value[..slash])))
            return null;

        var path = open.Text.Split('?')[0];
        var isUpload = ((OpenOptions)open.UInt16(6) & OpenOptions.Writing) != 0;
        var meant = path.Insert(isUpload ? path.LastIndexOf('/') : path.Length, value[slash..]);
        var url = $"{(session.IsSecure ? "roots" : "root")}://{RootHost.Format(session.ServerAddress)}/{meant}";
        return Reply.Redirect(url, WholeUrl, $"authz={value[..slash]}");
    }

    private static bool IsToken(string text) =>
        SignedToken.IsToken(text) || Macaroon.IsMacaroon(text) || GridCredential.LooksLikeJwt(text);
}
