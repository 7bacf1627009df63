using Eos.Identity;
using Eos.Kernel;

namespace Eos.Admin;

/// <summary>Writes who has shared what with whom for the logs, without a link's code or password.</summary>
internal static class ShareLog
{
    public static string Describe(string verb, List<Share> shares, VirtualIdentity who, UserBook users)
    {
        var ids = string.Join(' ', shares.Select(share => share.Id));
        var terms = shares.Select(one => $"{one.Path} with {AccessHolder.Of(one, default, users)} ({one.Access})");
        return PlainText.OneLine($"share {verb} {ids} by {who.Name}: {string.Join(", ", terms)}");
    }
}
