using Eos.Kernel;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>
/// Implements <c>space reset SPACE [--ns… --mapping]</c>, which clears the caches of every node. The caches are
/// instance-wide, so the space is only checked to exist.
/// </summary>
internal static class SpaceReset
{
    private static readonly string[] NamespaceOptions = ["ns", "nsfilesystemview", "nsfilemap", "nsdirectorymap"];

    private static readonly string[] DrainOptions = ["drain", "scheduledrain", "schedulebalance"];

    public static AdminVerdict Decide(AdminFacts f)
    {
        var name = f.Word(0);
        if (!SpaceVerbs.Exists(f, name))
            return SpaceVerbs.Unknown(name);
        if (DrainOptions.FirstOrDefault(f.Has) is { } drain)
            return Refuse(
                Errno.NotSupported,
                $"space reset --{drain}: not supported, because services have no state that needs a reset"
            );
        if (f.Has("egroup"))
            return Refuse(Errno.NotSupported, "space reset --egroup: not supported, because Eos has no e-group cache");
        var names = NamespaceOptions.Any(f.Has);
        var users = f.Has("mapping");
        if (!names && !users)
        {
            names = true;
            users = true;
        }
        return names
            ? Broadcast(new UpkeepProtocol.Forget(default), forgot => users ? ReloadUsers(forgot) : Say(forgot))
            : ReloadUsers();
    }

    private static AdminVerdict ReloadUsers(params string[] before) =>
        Broadcast(new UpkeepProtocol.ReadUsers(), read => Say([.. before, read]));

    private static AdminVerdict Broadcast(UpkeepProtocol.IToGateway message, Func<string, AdminVerdict> go) =>
        AskNodes(UpkeepProtocol.Name, message, answers =>
            go(
                $"success: {(message is UpkeepProtocol.Forget ? "unloaded directories and cleared gateway caches" : "reloaded users and groups")} on {answers.Length} node(s)"
            )
        );
}
