using System.Collections.Frozen;
using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Admin;

/// <summary>The table of all admin commands that a gateway supports.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AdminTable
{
    public static readonly FrozenDictionary<(string Noun, string Verb), AdminVerb> All = new[]
    {
        ConfigVerbs.All,
        ReplicaVerbs.All,
        ConsoleVerbs.All,
        MapVerbs.All,
        AccessKeyVerbs.All,
        TrustVerbs.All,
        BucketVerbs.All,
        QuotaVerbs.All,
        RouteVerbs.All,
        VidVerbs.All,
        AccessVerbs.All,
        NetworkVerbs.All,
        WhoVerbs.All,
        LogVerbs.All,
        TokenOperation.Verbs,
        MacaroonOperation.Verbs,
        PasswordVerbs.All,
        UserVerbs.All,
        TeamVerbs.All,
        TeamLinks.All,
        SignOnVerbs.All,
        SignOnOperation.Verbs,
        ShareVerbs.All,
        CredentialVerbs.All,
        LoginVerbs.All,
        PermissionsOperation.Verbs,
        ExplainOperation.Verbs,
        SpaceVerbs.All,
        SpaceUsageOperation.Verbs,
        GroupVerbs.All,
        NodeVerbs.All,
        RestartVerbs.All,
        KeyVerbs.All,
        UpgradeVerbs.All,
        EncryptionVerbs.All,
        SiteVerbs.All,
        TreeVerbs.All,
        TreeSnapshotVerbs.All,
        MirrorAdminVerbs.All,
        FsVerbs.All,
        DiskVerbs.All,
        NodeAdminVerbs.All,
        BackupVerbs.All,
        FileVerbs.All,
        NsVerbs.All,
        RecycleVerbs.All,
        PreviewVerbs.All,
        StoragePreviews.All,
        MotdVerbs.All,
        ServiceVerbs.All,
        HealthVerbs.All,
        ConvertVerbs.All,
        FsckVerbs.All,
        GeoschedVerbs.All,
        GroupServiceVerbs.All,
        InspectorVerbs.All,
        IoVerbs.All,
        FusexVerbs.All,
    }
        .SelectMany(verbs => verbs)
        .ToFrozenDictionary(v => (v.Noun, v.Verb));

    /// <summary>
    /// Evaluates a request. Fails with EINVAL if the command is unknown, or EPERM if the caller may not run it.
    /// </summary>
    public static AdminVerdict Decide(AdminFacts facts)
    {
        var noun = facts.Request.Noun;
        var verb = facts.Request.Verb;
        if (!All.TryGetValue((noun, verb), out var row))
            return AdminVerdict.Refuse(Errno.Invalid, $"{noun} {verb}: there is no such command");
        return May(row.Right, facts.Who)
            ? row.Decide(facts)
            : AdminVerdict.Refuse(Errno.NotPermitted, $"{noun} {verb}: you don't have the required privileges");
    }

    public static bool May(AdminRight right, VirtualIdentity who) =>
        right switch
        {
            AdminRight.Everybody => true,
            AdminRight.Administrator => who.Caller.IsPrivileged,
            _ => who.IsRoot,
        };
}
