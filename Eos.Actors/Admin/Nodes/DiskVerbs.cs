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
        new("fs", "number", AdminRight.Root, f => Run(facts => new NumberOperation(f, facts))),
    ];

    /// <summary>Drains a filesystem and then removes it. The drain does not wait for an offline one.</summary>
    private static AdminVerdict Retire(AdminFacts f)
    {
        if (FsVerbs.Find(f) is not { } fs)
            return FsVerbs.Unknown(f);
        var id = fs.Report.Identity.Id;
        var isOnline = ViewRules.Serves(fs, f.Now, f.Settings.OfflineAfter);
        var status = isOnline && !f.Has("dead") ? "drain" : "draindead";
        return Change(
            _ => FsKeys.Set(fs, FsConfiguration.StatusKey, status).With(id, DrainStatus.RetiresKey, 1),
            $"success: filesystem {id} is set to {status}, and is removed when its files are elsewhere"
        );
    }

    /// <summary>
    /// Implements <c>fs number UUID HOST:PORT PATH GROUP [-m ID]</c>, which a node sends to get the <c>id</c> of a disk
    /// that is new to it. <c>-m</c> gives the disk's label, which must belong to this instance. <c>--own</c> means that
    /// the disk's store id proves this, even if the metadata was restored from before the disk was added.
    /// </summary>
    private sealed class NumberOperation(AdminFacts asked, OperationFacts facts)
        : Operation(asked.Request.Head, asked.Who, facts)
    {
        private string Uuid => asked.Word(0);

        protected override async Task<IFinal> RunAsync()
        {
            if (!ConfiguredThings.IsName(Uuid) || !asked.Word(2).StartsWith('/') || asked.Word(3).Length == 0)
                return Refuse(Errno.Invalid, "fs number takes a uuid, a node, an absolute path and a group");
            var absent = await HealthOperation.ReadAbsentAsync(Context, Facts.Places);
            HashSet<FsId> taken = [.. absent, .. asked.View.Reported.Keys];
            var reply = await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, now => Revise(now, taken)));
            return reply switch
            {
                InstanceProtocol.Changed { State: var state } when NumberIn(state) is { } id => new Report(
                    Op,
                    [AdminRecord.Empty.Add("id", id.Value).Add("version", state.Version)],
                    []
                ),
                InstanceProtocol.NotChanged not => Refuse(not.Refusal),
                _ => new Unknown(Op, "the metadata store does not respond"),
            };
        }

        private FsId? NumberIn(InstanceState state) =>
            ConfiguredFilesystems
                .All(state)
                .Where(fs => fs.Value[FsConfiguration.UuidKey] == Uuid)
                .Select(fs => (FsId?)fs.Key)
                .FirstOrDefault();

        private Revision Revise(InstanceState now, HashSet<FsId> taken)
        {
            var configured = ConfiguredFilesystems.All(now);
            var known = NumberIn(now);
            if (asked.Has("m"))
                return Labelled(now, known);
            var free = Enumerable
                .Range(1, (int)FsVerbs.MaxFilesystems)
                .Select(number => (FsId?)new FsId((uint)number))
                .FirstOrDefault(id => !configured.ContainsKey(id!.Value) && !taken.Contains(id.Value));
            return (known ?? free) is { } number
                ? Register(now, number)
                : Revision.Refuse(Errno.NoSpace, "all filesystem ids are in use");
        }

        private Revision Labelled(InstanceState now, FsId? known)
        {
            var isNumber = uint.TryParse(asked.Option("m"), CultureInfo.InvariantCulture, out var number);
            var id = new FsId(number);
            var reported = asked.View.Reported.GetValueOrDefault(id)?.Report.Identity;
            var isKnown = known == id || reported?.Uuid == Uuid;
            if (isNumber && !isKnown && asked.Has("own"))
                return reported is null && ConfiguredFilesystems.Find(now, id)[FsConfiguration.UuidKey].Length == 0
                    ? Register(now, id)
                    : Revision.Refuse(
                        Errno.Exists,
                        $"{asked.Word(2)} is filesystem {id}, but another disk has that id"
                    );
            if (!isNumber || !isKnown)
                return Revision.Refuse(
                    Errno.Exists,
                    $"{asked.Word(2)} is labelled as filesystem {id} of another instance; a new disk must be empty"
                );
            if (Facts.Places.PresenceOf(id) == Presence.Online && reported is { } there && there.Node != asked.Word(1))
                return Revision.Refuse(Errno.Busy, $"filesystem {id} is online at {there.Node}:{there.Path}");
            return Register(now, id);
        }

        private Revision Register(InstanceState now, FsId id)
        {
            var group = ConfiguredFilesystems.Find(now, id)[FsConfiguration.GroupKey];
            return Revision
                .None.With(id, FsConfiguration.UuidKey, Uuid)
                .With(id, FsConfiguration.HostKey, asked.Word(1))
                .With(id, FsConfiguration.PathKey, asked.Word(2))
                .With(id, FsConfiguration.GroupKey, group.Length > 0 ? group : asked.Word(3))
                .With(id, FsConfiguration.UnregisteredKey, null);
        }
    }
}
