using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

/// <summary>Runs updates and fills on a real directory, and tracks which versions each filesystem can supply.</summary>
public class FillRulesProperties
{
    private const int Filesystems = 6;

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void The_current_version_survives_the_loss_of_any_one_filesystem(int replicas) => Seeds.ForAll(40, random =>
        {
            var file = new TrackedFile(replicas);
            for (var step = 0; step < 60; step++)
                Step(file, random);

            file.Abandon();
            file.CheckDeletesAll(truncates: random.Next(2) == 0);
        });

    [Fact]
    public void A_replica_that_is_left_behind_is_deleted_only_when_its_replacement_is_complete()
    {
        var file = new TrackedFile(2);
        var (remaining, absent) = (file.Content.Locations[0], file.Content.Locations[1]);
        for (var i = 0; i < 3; i++)
        {
            file.Open([absent]);
            Assert.True(file.Commit());
        }

        var target = file.Content.ActiveFill!.Target;
        Assert.Equal([remaining, target, absent], file.Content.Holders.AsEnumerable());
        Assert.Equal(Errno.TryAgain, file.SetFill(null));
        Assert.Empty(file.Ordered);

        file.Install();
        file.Report();
        Assert.Equal([remaining, target], file.Content.Holders.AsEnumerable());
        Assert.Equal([absent], file.Ordered);
    }

    [Fact]
    public void A_fill_that_starts_during_an_update_begins_after_it()
    {
        var file = new TrackedFile(2);
        var fill = file.NewFill(file.Spare, replaces: null);
        file.Open([]);

        Assert.Equal(Errno.Busy, file.SetFill(fill));
        Assert.True(file.Commit());
        Assert.Equal(FileVersion.Of(file.Record), file.Content.ActiveFill!.Basis);
        Assert.Equal(Errno.None, file.SetFill(fill));
    }

    [Fact]
    public void A_copy_that_is_completed_during_an_update_becomes_a_location_at_its_commit()
    {
        var file = new TrackedFile(2);
        var (staying, leaving) = (file.Content.Locations[0], file.Content.Locations[1]);
        var target = file.Spare;
        Assert.Equal(Errno.None, file.SetFill(file.NewFill(target, leaving)));
        file.Install();
        file.Open([]);

        file.Report();
        Assert.Equal([staying, leaving], file.Content.Locations.AsEnumerable());
        Assert.True(file.Commit());
        Assert.Equal([staying, target], file.Content.Holders.AsEnumerable());
    }

    [Fact]
    public void An_update_that_the_target_misses_ends_the_fill()
    {
        var file = new TrackedFile(2);
        var target = file.Spare;
        Assert.Equal(Errno.None, file.SetFill(file.NewFill(target, replaces: null)));

        file.Open([target]);
        Assert.True(file.Commit());
        Assert.Empty(file.Content.Fills);
        Assert.Equal([target], file.Ordered);
    }

    private static void Step(TrackedFile file, Random random)
    {
        var locations = file.Content.Locations;
        var any = new FsId((uint)random.Next(1, Filesystems + 1));
        switch (random.Next(12))
        {
            case < 6 when file.IsOpen:
                file.Commit();
                break;
            case < 6:
                file.Open([.. file.Content.Holders.Where(_ => random.Next(3) == 0)]);
                break;
            case 6 when !locations.Contains(any):
                file.SetFill(file.NewFill(any, random.Next(2) == 0 ? null : locations[random.Next(locations.Length)]));
                break;
            case 6 when locations.Length > 1:
                file.SetFill(file.NewFill(any, replaces: null));
                break;
            case 7 when random.Next(2) == 0:
                file.SetFill(null);
                break;
            case 7:
                file.Abandon();
                break;
            case 8:
                file.Install();
                break;
            case 9:
                file.Report();
                break;
            default:
                file.ConfirmDeletions();
                break;
        }
    }

    /// <summary>A replicated file, which checks itself after each message to its directory.</summary>
    private sealed class TrackedFile
    {
        private const string Name = "f";
        private const string Path = $"/eos/dev/{Name}";

        private readonly NamespaceInMemory _eos = new();
        private readonly OpSource _ops = OpSource.Fresh();
        private readonly DirectoryId _directory;

        /// <summary>The generation of each whole copy.</summary>
        private readonly Dictionary<FsId, uint> _copies;
        private readonly HashSet<(FsId Fs, OpId Fill, uint Generation)> _logs = [];
        private (DirectoryProtocol.OpenRecord Record, UpdateTargets Targets)? _open;

        /// <summary>The last fill whose target has finished its copy, and so logs no more.</summary>
        private Fill? _installed;

        public TrackedFile(int replicas)
        {
            for (var fs = 2u; fs <= Filesystems; fs++)
                _eos.AddFilesystem(fs);
            var layout = NoOptions
                .SetItem("sys.forced.layout", "replica")
                .SetItem("sys.forced.nstripes", $"{replicas}");
            _eos.Must(h => new ChangeAttributes(h, "/eos/dev", layout, "", false));
            _eos.Put(Path);
            _directory = Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, "/eos/dev"))).Directory.Id;
            _eos.Deleting = order => Ordered.Add(order.Fs);
            _copies = Content.Locations.ToDictionary(fs => fs, _ => Content.Generation);
            Assert.Equal(replicas, _copies.Count);
        }

        /// <summary>The filesystems that have an unconfirmed order to delete the file.</summary>
        public HashSet<FsId> Ordered { get; } = [];

        public FileRecord Record => ((FileEntry)_eos.State(_directory).Entries.Find(Name)!).File;

        public Content Content => Record.Content;

        public bool IsOpen => _open is not null;

        public FsId Spare => _eos.Facts.Candidates.First(disk => !Content.Holders.Contains(disk.Fs)).Fs;

        public Fill NewFill(FsId target, FsId? replaces) =>
            new(_ops.Next(), target, replaces, null, FileVersion.Of(Record));

        public Errno SetFill(Fill? fill)
        {
            var set = new SetFill(_directory, Call(), Name, Record.Id, fill, Content.Locations, Content.ActiveFill?.Id);
            return Tell(set) is DirectoryProtocol.Refused refused ? refused.Why : Errno.None;
        }

        /// <summary>Opens an update as a gateway does, unless too few filesystems are online.</summary>
        public void Open(HashSet<FsId> offline)
        {
            var all = Content.ActiveFill is { } active ? Content.Locations.Union([active.Target]) : Content.Locations;
            var placement = new UpdatePlacement(Record, [.. all.Except(offline)]);
            var targets = placement.Existing(offline)
                ?? placement.WithNewFill(offline, _eos.Facts.Candidates, [.. Ordered], Content.Generation);
            if (targets is null)
                return;

            var fill = targets.StartsFill ? NewFill(targets.Logger!.Value, null) : Content.ActiveFill;
            var plan = new DirectoryProtocol.OpenPlan(Record.Id, Content.Layout, Content.Locations, null)
            {
                Replaces = Record.Id,
                Updates = Record.Open,
                Fill = fill is null ? null : fill with { Stale = [] },
                StartsFill = targets.StartsFill,
            };
            var open = new DirectoryProtocol.OpenFile(_directory, Call(), Name, Overwrite: true, plan);
            if (Tell(open) is DirectoryProtocol.FileOpened opened)
                _open = (opened.Open, targets);
        }

        public bool Commit()
        {
            var (open, targets) = _open!.Value;
            var generation = Content.Generation + 1;
            var commit = new FstProtocol.CommitFile(
                _directory,
                _ops.Next(),
                open.Id,
                open.File,
                generation,
                Content.Checksum,
                targets.All,
                _eos.Now
            )
            {
                IsUpdate = true,
            };
            var before = Content;
            var isCommitted = _eos.Tell(commit) is FstProtocol.Committed;
            foreach (var fs in isCommitted ? targets.All : [])
            {
                if (fs == targets.Logger && open.Plan.Fill!.Id != _installed?.Id)
                    _logs.Add((fs, open.Plan.Fill.Id, generation));
                else
                    Assert.Equal(generation, ++_copies[fs]);
            }

            Check(before);
            Abandon();
            return isCommitted;
        }

        public void Abandon()
        {
            if (_open is var (open, _))
                Tell(new FstProtocol.AbandonOpen(_directory, _ops.Next(), open.Id, open.File));
            _open = null;
        }

        /// <summary>Finishes the active fill's copy, unless it must wait for an update that it cannot log.</summary>
        public void Install()
        {
            if (Content.ActiveFill is not { } fill || (IsOpen && _open!.Value.Record.Plan.Fill is null))
                return;
            _copies[fill.Target] = Content.Generation;
            _installed = fill;
        }

        public void Report()
        {
            if (_installed is { } fill)
                Tell(
                    new FstProtocol.WhoOwns(_directory, _ops.Next(), fill.Target, [])
                    {
                        File = Record.Id,
                        CompletedFill = fill.Id,
                    }
                );
        }

        public void ConfirmDeletions()
        {
            foreach (var fs in Ordered.Order().ToList())
                Tell(new FstProtocol.ReplicaDropped(_directory, _ops.Next(), fs, [Record.Id]));
            Ordered.Clear();
        }

        public void CheckDeletesAll(bool truncates)
        {
            var holders = Content.Holders.ToHashSet();
            var id = Record.Id;
            var answer = _eos.Do(h =>
                truncates ? new TouchFile(h, Path, Placed: false, Truncate: true) : new RemoveFile(h, Path)
            );
            Assert.IsNotType<Refused>(answer);
            Assert.Superset(holders, _eos.State(_directory).UnlinkedOf(id).ToHashSet());
            Assert.Superset(holders, Ordered);
        }

        private DirectoryProtocol.Call Call()
        {
            var op = _ops.Next();
            return new(op, op.Number, Caller.Root);
        }

        private object? Tell(IForDirectory message)
        {
            var before = Content;
            var reply = _eos.Tell(message);
            Check(before);
            return reply;
        }

        private void Check(Content before)
        {
            var content = Content;
            Assert.Superset(before.Holders.Except(content.Holders).ToHashSet(), Ordered);
            Assert.Empty(Ordered.Intersect(content.Holders));
            _logs.RemoveWhere(log => Ordered.Contains(log.Fs));
            foreach (var fs in Ordered)
                _copies.Remove(fs);

            Assert.All(content.Locations, fs => Assert.Equal(content.Generation, _copies[fs]));
            if (content.ActiveFill is { } fill && fill.Id != _installed?.Id)
                for (var generation = fill.Basis.Generation + 1; generation <= content.Generation; generation++)
                    Assert.Contains((fill.Target, fill.Id, generation), _logs);
            Assert.All(content.Holders, lost => Assert.True(CanRebuildWithout(lost), $"only {lost} has some data"));
        }

        private bool CanRebuildWithout(FsId lost)
        {
            var logged = _logs
                .Where(log => log.Fs != lost && Content.Fills.Any(fill => fill.Id == log.Fill))
                .Select(log => log.Generation)
                .ToHashSet();
            var oldest = Content.Generation;
            while (logged.Contains(oldest))
                oldest--;
            return _copies.Any(copy => copy.Key != lost && copy.Value >= oldest);
        }
    }
}
