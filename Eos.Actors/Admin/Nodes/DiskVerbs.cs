using System.Globalization;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements the commands that register and retire disks that are configured by path.</summary>
internal static class DiskVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("fs", "retire", AdminRight.Root, Retire),
        new("fs", "number", AdminRight.Root, f => Run(facts => new AssignFsIdOperation(f, facts))),
    ];

    /// <summary>Drains a filesystem and then removes it. The drain does not wait for an offline one.</summary>
    private static AdminVerdict Retire(AdminFacts f)
    {
        if (FsVerbs.Find(f) is not { } fs)
            return FsVerbs.Unknown(f);
        var id = fs.Report.Identity.Id;
        var isOnline = ViewRules.Serves(fs, f.Now, f.Settings.OfflineAfter);
        var status = isOnline && !f.Has("dead") ? "drain" : "draindead";
        var retires = f.Has("replaced") ? MarkOfReplaced(f) : DrainStatus.Retired;
        return Change(
            _ => FsKeys.Set(fs, FsConfiguration.StatusKey, status).With(id, DrainStatus.RetiresKey, retires),
            $"success: filesystem {id} is set to {status} and will be removed once its files have been moved"
        );
    }

    /// <summary>Format 9 stores a replaced filesystem like any other that is retired.</summary>
    private static string MarkOfReplaced(AdminFacts f) =>
        f.Format >= Levels.SafeDefaultsFormat ? DrainStatus.Replaced : DrainStatus.Retired;

    /// <summary>
    /// Implements <c>fs number UUID HOST:PORT PATH GROUP [-m ID]</c>, which a node sends to get the <c>id</c> of a disk
    /// that is new to it. <c>-m</c> gives the disk's label, which must belong to this instance. <c>--own</c> means that
    /// the disk's store id proves this, even if the metadata was restored from before the disk was added.
    /// With <c>--replace</c>, a new disk retires the filesystems that had its node and path, and takes their group.
    /// </summary>
    private sealed class AssignFsIdOperation(AdminFacts admin, OperationFacts facts)
        : Operation(admin.Request.Head, admin.Who, facts)
    {
        private string Uuid => admin.Word(0);

        protected override async Task<IFinal> RunAsync()
        {
            if (!ViewConfigHelpers.IsName(Uuid) || !admin.Word(2).StartsWith('/') || admin.Word(3).Length == 0)
                return Refuse(Errno.Invalid, "fs number takes a uuid, a node, an absolute path and a group");
            var absent = await HealthOperation.ReadAbsentAsync(Context, Facts.Places);
            HashSet<FsId> taken = [.. absent, .. admin.View.Reported.Keys];
            var reply = await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, now => Revise(now, taken)));
            return reply switch
            {
                InstanceProtocol.Changed { State: var state } when FindId(state) is { } id => new Report(
                    Op,
                    [AdminRecord.Empty.Add("id", id.Value).Add("version", state.Version)],
                    []
                ),
                InstanceProtocol.NotChanged not => Refuse(not.Refusal),
                _ => new Unknown(Op, "the metadata store does not respond"),
            };
        }

        private FsId? FindId(InstanceState state) =>
            ConfiguredFilesystems
                .All(state)
                .Where(fs => fs.Value[FsConfiguration.UuidKey] == Uuid)
                .Select(fs => (FsId?)fs.Key)
                .FirstOrDefault();

        private Revision Revise(InstanceState now, HashSet<FsId> taken)
        {
            var configured = ConfiguredFilesystems.All(now);
            var known = FindId(now);
            if (admin.Has("m"))
                return RegisterLabelled(now, known);
            var free = Enumerable
                .Range(1, (int)FsVerbs.MaxFilesystems)
                .Select(number => (FsId?)new FsId((uint)number))
                .FirstOrDefault(id => !configured.ContainsKey(id!.Value) && !taken.Contains(id.Value));
            if ((known ?? free) is not { } assigned)
                return Revision.Refuse(Errno.NoSpace, "all filesystem ids are in use");

            var revision = Register(now, assigned);
            if (known is not null || !admin.Has("replace"))
                return revision;
            foreach (var (lost, keys) in configured.Where(fs => !fs.Value.IsUnregistered && HasSameLocation(fs.Value)))
                revision = revision
                    .WithoutDrain(lost)
                    .With(lost, FsConfiguration.StatusKey, "draindead")
                    .With(lost, DrainStatus.RetiresKey, MarkOfReplaced(admin))
                    .With(assigned, FsConfiguration.GroupKey, keys[FsConfiguration.GroupKey]);
            return revision;
        }

        private bool HasSameLocation(FsConfiguration other) =>
            other[FsConfiguration.HostKey] == admin.Word(1) && other[FsConfiguration.PathKey] == admin.Word(2);

        private Revision RegisterLabelled(InstanceState now, FsId? known)
        {
            var isNumber = uint.TryParse(admin.Option("m"), CultureInfo.InvariantCulture, out var number);
            var id = new FsId(number);
            var reported = admin.View.Reported.GetValueOrDefault(id)?.Report.Identity;
            var isKnown = known == id || reported?.Uuid == Uuid;
            if (isNumber && !isKnown && admin.Has("own"))
                return reported is null && ConfiguredFilesystems.Find(now, id)[FsConfiguration.UuidKey].Length == 0
                    ? Register(now, id)
                    : Revision.Refuse(
                        Errno.Exists,
                        $"{admin.Word(2)} is filesystem {id}, but another disk has that id"
                    );
            if (!isNumber || !isKnown)
                return Revision.Refuse(
                    Errno.Exists,
                    $"{admin.Word(2)} is labelled as filesystem {id} of another instance; a new disk must be empty"
                );
            if (Facts.Places.PresenceOf(id) == Presence.Online && reported is { } there && there.Node != admin.Word(1))
                return Revision.Refuse(Errno.Busy, $"filesystem {id} is online at {there.Node}:{there.Path}");
            return Register(now, id);
        }

        private Revision Register(InstanceState now, FsId id)
        {
            var group = ConfiguredFilesystems.Find(now, id)[FsConfiguration.GroupKey];
            return Revision
                .None.With(id, FsConfiguration.UuidKey, Uuid)
                .With(id, FsConfiguration.HostKey, admin.Word(1))
                .With(id, FsConfiguration.PathKey, admin.Word(2))
                .With(id, FsConfiguration.GroupKey, group.Length > 0 ? group : ChooseGroup(now, id))
                .With(id, FsConfiguration.UnregisteredKey, null);
        }

        /// <summary>A disk that is already in service stays in its node's group, where its files are.</summary>
        private string ChooseGroup(InstanceState now, FsId id)
        {
            // The gateway's view may lack the disks that were registered a moment ago.
            var view = admin.View.Apply(ViewConfiguration.Parse(now));
            return view.Filesystems.ContainsKey(id)
                ? admin.Word(3)
                : AutoGroups.Choose(view, admin.Word(1), admin.Word(3));
        }
    }
}
