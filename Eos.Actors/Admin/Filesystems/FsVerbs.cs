using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>fs add|config|boot|rm|mv</c>, which register, configure and group filesystems.</summary>
internal static class FsVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("fs", "add", AdminRight.Root, Add),
        new("fs", "config", AdminRight.Root, Configure),
        new("fs", "boot", AdminRight.Root, Boot),
        new("fs", "rm", AdminRight.Root, Remove),
        new("fs", "mv", AdminRight.Root, Move),
        new("fs", "status", AdminRight.Administrator, FsStatus.Describe),
        new("fs", "dumpmd", AdminRight.Root, f => ReportFiles(f, (files, _, _) => FsFiles.Dump(f, files))),
        new("fs", "risk", AdminRight.Administrator, f =>
            ReportFiles(f, (files, facts, waiting) => FsFiles.Risk(f, files, facts, waiting))
        ),
        new("fs", "clone", AdminRight.Root, FsBulkVerbs.Clone),
        new("fs", "dropfiles", AdminRight.Root, FsBulkVerbs.DropFiles),
        new("fs", "dropghosts", AdminRight.Root, FsBulkVerbs.DropGhosts),
        new("fs", "dropdeletion", AdminRight.Root, DropDeletions),
    ];

    public const uint MaxFilesystems = 65534;

    /// <summary>
    /// Handles <c>fs add [-m id] uuid host[:port] mount [space|group] [status]</c>. An fsid is bound to its uuid
    /// permanently. The form <c>fs add node path</c> is forwarded to the node.
    /// </summary>
    private static AdminVerdict Add(AdminFacts f)
    {
        if (f.Request.Arguments.Length == 2)
            return f.Has("m") || !f.Word(1).StartsWith('/')
                ? Refuse(
                    Errno.Invalid,
                    "fs add takes a node and an absolute path, or a uuid, a host and an absolute path"
                )
                : NodeAdminVerbs.Forward(f, Errno.NoEntry, $"no node '{f.Word(0)}' with the role fst responded");
        var uuid = f.Word(0);
        var host = f.Word(1);
        var mount = f.Word(2);
        var target = f.Word(3) is { Length: > 0 } space ? space : Scheduling.LayoutPolicy.DefaultSpace;
        var status = f.Word(4) is { Length: > 0 } arg ? arg : "off";
        if (!ViewConfigHelpers.IsName(uuid) || !ViewConfigHelpers.IsName(host) || !mount.StartsWith('/'))
            return Refuse(Errno.Invalid, "fs add takes a uuid, a host and an absolute path");
        if (FsConfiguration.Parse(status) is null)
            return Refuse(Errno.Invalid, $"'{status}' is not a valid filesystem status");
        if (f.View.Filesystems.Values.FirstOrDefault(h => h.Report.Identity.Uuid == uuid) is { } there)
            return Refuse(Errno.Exists, $"'{uuid}' is already registered as filesystem {there.Report.Identity.Id}");
        var (id, refusal) = ChooseId(f, uuid);
        if (refusal is not null)
            return Refuse(refusal.Why, refusal.Text);
        var reported =
            f.View.Reported.GetValueOrDefault(id)?.Report.Identity is { } known && known.Uuid == uuid ? known : null;
        var node = reported is null ? host : reported.Node;
        var (group, full) = FsPlaces.Choose(f.View, target, node, id, force: false);
        if (full is not null)
            return Refuse(full.Why, full.Text);
        var identity = reported ?? new FstProtocol.FsIdentity(id, uuid, host, 0, mount, "", "", "");
        return Change(
            now =>
                now[FsConfiguration.Section, FsConfiguration.KeyOf(id, FsConfiguration.UuidKey)] is { } other
                && other != uuid
                    ? Revision.Refuse(Errno.Exists, $"filesystem {id} already has the uuid '{other}'")
                    : ApplySpaceDefaults(f, id, group)
                        .Named(identity with { Group = group })
                        .And(FsConfiguration.Section, FsConfiguration.KeyOf(id, FsConfiguration.HostKey), node)
                        .And(FsConfiguration.Section, FsConfiguration.KeyOf(id, FsConfiguration.StatusKey), status)
                        .And(FsConfiguration.Section, FsConfiguration.KeyOf(id, FsConfiguration.UnregisteredKey), null),
            $"success: mapped '{uuid}' <=> fsid={id}"
        );
    }

    /// <summary>Returns the uuid's previous fsid, else the requested one, else the first free one.</summary>
    private static (FsId Id, Refusal? Refusal) ChooseId(AdminFacts f, string uuid)
    {
        var configured = f.View.Configuration.Filesystems;
        var reported = f.View.Reported;
        var had = configured
            .Where(c => c.Value[FsConfiguration.UuidKey] == uuid)
            .Select(c => (FsId?)c.Key)
            .FirstOrDefault()
            ?? reported.Where(r => r.Value.Report.Identity.Uuid == uuid).Select(r => (FsId?)r.Key).FirstOrDefault();
        if (f.Has("m"))
        {
            if (!Digits.TryParse(f.Option("m"), out uint wanted) || wanted is 0 or > MaxFilesystems)
                return (
                    default,
                    new Refusal(
                        Errno.Invalid,
                        $"'{f.Option("m")}' is not a valid filesystem id; use 1 to {MaxFilesystems}"
                    )
                );
            var id = new FsId(wanted);
            if (had is { } other && other != id)
                return (default, new Refusal(Errno.Exists, $"'{uuid}' is permanently assigned to filesystem {other}"));
            return had is null && (configured.ContainsKey(id) || reported.ContainsKey(id))
                ? (default, new Refusal(Errno.Exists, $"filesystem {id} already exists"))
                : (id, null);
        }
        if (had is { } own)
            return (own, null);
        for (var n = 1u; n <= MaxFilesystems; n++)
            if (!configured.ContainsKey(new FsId(n)) && !reported.ContainsKey(new FsId(n)))
                return (new FsId(n), null);
        return (default, new Refusal(Errno.NoSpace, "all filesystem ids are in use"));
    }

    private static AdminVerdict ReportFiles(
        AdminFacts f,
        Func<IReadOnlyList<FsFile>, OperationFacts, ulong, (IEnumerable<AdminRecord>, IEnumerable<string>)> report
    ) =>
        Find(f) is { } fs
            ? Run(facts => new FsFilesOperation(f.Request, fs.Report.Identity.Id, report, f.Who, facts))
            : Unknown(f);

    /// <summary>Handles <c>fs dropdeletion</c>, which also accepts the id of a removed filesystem.</summary>
    private static AdminVerdict DropDeletions(AdminFacts f)
    {
        var known = Find(f)?.Report.Identity.Id;
        var id = known ?? (Digits.TryParse(f.Word(0), out uint number) ? new FsId(number) : null);
        return id is { } fs
            ? Run(facts => new DropDeletionsOperation(f.Request, fs, known is not null, f.Who, facts))
            : Unknown(f);
    }

    private static AdminVerdict Configure(AdminFacts f)
    {
        if (f.Word(1).Split('=', 2) is not [{ Length: > 0 } key, var value])
            return Refuse(Errno.Invalid, "fs config takes a filesystem and KEY=VALUE");
        if (Find(f) is not { } fs)
            return Unknown(f);
        return FsKeys.Check(key, value, fs) is { } bad
            ? Refuse(bad.Why, bad.Text)
            : Change(_ => FsKeys.Set(fs, key, value));
    }

    private static AdminVerdict Boot(AdminFacts f)
    {
        var all =
            f.Word(0) == "*" ? f.View.Filesystems.Values.ToList()
            : Find(f) is { } one ? [one]
            : [];
        if (all.Count == 0)
            return Unknown(f);
        if (f.Has("syncmgm") && f.Has("syncdisk"))
            return Refuse(Errno.Invalid, "fs boot takes --syncmgm or --syncdisk, but not both");
        if (f.Has("replaced") && (f.Word(0) == "*" || f.Has("syncmgm")))
            return Refuse(
                Errno.Invalid,
                "fs boot --replaced takes one filesystem and cannot be combined with --syncmgm"
            );
        if (f.Has("syncmgm"))
            return all is [{ Report.Identity: var fs }]
                ? Run(facts => new FsResyncOperation(f.Request, fs, f.Who, facts))
                : Refuse(Errno.Invalid, "fs boot --syncmgm takes one filesystem");
        return Run(facts => new FsBootOperation(f.Request, [.. all.Select(h => h.Report.Identity)], f.Who, facts));
    }

    /// <summary>Unregisters a filesystem. Its id stays bound to the uuid, so <c>fs add</c> restores it.</summary>
    private static AdminVerdict Remove(AdminFacts f)
    {
        if (Find(f) is not { } fs)
            return Unknown(f);
        var identity = fs.Report.Identity;
        if (fs.Report.Status != FstProtocol.ConfigStatus.Empty)
            return Refuse(
                Errno.Invalid,
                $"filesystem {identity.Id} is not set to empty; run 'fs config {identity.Id} configstatus=empty' first"
            );
        // A dead disk no longer updates its file count, so a finished drain overrides the count.
        if (fs.Report.Usage.Replicas > 0 && DrainStatus.Of(fs.Configured).State != DrainStatus.Drained)
            return Refuse(Errno.Invalid, $"filesystem {identity.Id} has {fs.Report.Usage.Replicas} files");
        return Change(
            now => Revision.None.Unregistered(identity, ConfiguredFilesystems.Find(now, identity.Id)),
            $"success: unregistered {QueuePath(identity)} from the FsView"
        );
    }

    /// <summary>
    /// Moves a filesystem, or all of a group or space, to a group or space. They are placed one by one, so that each
    /// choice accounts for the earlier ones.
    /// </summary>
    private static AdminVerdict Move(AdminFacts f)
    {
        var source = f.Word(0);
        var target = f.Word(1);
        var force = f.Has("force");
        var some = Find(f) is { } one
            ? [one]
            : f
                .View.Filesystems.Values.Where(h =>
                    h.Report.Identity.Group == source || h.Report.Identity.Space == source
                )
                .ToList();
        if (some.Count == 0)
            return Unknown(f);
        var view = f.View;
        var revision = Revision.None;
        var lines = new List<string>();
        foreach (var fs in some)
        {
            var identity = fs.Report.Identity;
            if (!force && fs.Report.Status > FstProtocol.ConfigStatus.Empty && fs.Report.Usage.Replicas > 0)
                return Refuse(
                    Errno.Invalid,
                    $"filesystem {identity.Id} is in use and has {fs.Report.Usage.Replicas} files; use --force to move it with its files"
                );
            var (group, refusal) = FsPlaces.Choose(view, target, identity.Node, identity.Id, force);
            if (refusal is not null)
                return Refuse(refusal.Why, refusal.Text);
            revision = revision.Join(
                (
                    ViewConfiguration.SpaceOf(group) == identity.Space
                        ? Revision.None
                        : ApplySpaceDefaults(f, identity.Id, group)
                ).Named(identity with { Group = group })
            );
            view = view with
            {
                Filesystems = view.Filesystems.SetItem(
                    identity.Id,
                    fs with
                    {
                        Report = fs.Report with
                        {
                            Identity = identity with { Group = group, Space = ViewConfiguration.SpaceOf(group) },
                        },
                    }
                ),
            };
            lines.Add($"success: filesystem {identity.Id} moved to space/group {group}");
        }
        return Change(_ => revision, lines);
    }

    /// <summary>
    /// Copies a space's defaults to a filesystem that joins it. Later changes to the defaults do not affect the
    /// filesystem.
    /// </summary>
    private static Revision ApplySpaceDefaults(AdminFacts f, FsId id, string group) =>
        SpaceDefaults
            .ForFilesystem(f.View.Configuration.SpaceKeys(ViewConfiguration.SpaceOf(group)))
            .Aggregate(Revision.None, (r, v) =>
                r.And(FsConfiguration.Section, FsConfiguration.KeyOf(id, v.Key), v.Value)
            );

    /// <summary>Finds a filesystem by id, uuid, <c>host:port/path</c> or EOS queue path.</summary>
    internal static ViewState.Heard? Find(AdminFacts f, int index = 0)
    {
        var arg = f.Word(index);
        if (Digits.TryParse(arg, out uint number))
            return f.View.Filesystems.GetValueOrDefault(new FsId(number));
        return f.View.Filesystems.Values.FirstOrDefault(h =>
            h.Report.Identity is var i && (i.Uuid == arg || $"{i.Node}{i.Path}" == arg || QueuePath(i) == arg)
        );
    }

    internal static AdminVerdict Unknown(AdminFacts f, int index = 0) =>
        Refuse(Errno.NoEntry, $"there is no filesystem '{f.Word(index)}'");

    internal static string QueuePath(FstProtocol.FsIdentity identity) => $"/eos/{identity.Node}/fst{identity.Path}";
}
