using Eos.Kernel;
using Eos.Mounts;
using static Eos.Api.LeaseProtocol;
using Fate = Eos.Tests.Unit.LeasingMount.Fate;

namespace Eos.Tests.Unit;

/// <summary>
/// Simulates two mounts and an S3 client that change one directory, with delayed, lost and reordered messages.
/// </summary>
public sealed class BindingLeaseProperties
{
    private const string Name = "a";

    private readonly LeasedDirectory _directory = new();
    private readonly OpSource _s3 = OpSource.Fresh();
    private readonly List<LeasingNode> _nodes = [];
    private readonly List<LeasingMount> _mounts = [];

    /// <summary>The number of times that a mount could use a name without a request.</summary>
    private int _uses;

    public enum Setup
    {
        OneNode,
        TwoNodes,
        OneOlderNode,
        OlderNodes,
    }

    private LeasingMount Mount => _mounts[0];

    private bool IsCurrent => Mount.FindCurrent(Name).Any();

    [Theory]
    [InlineData(1, Setup.OneNode)]
    [InlineData(2, Setup.TwoNodes)]
    [InlineData(3, Setup.OneOlderNode)]
    public void No_lease_hides_an_acknowledged_change(int seed, Setup setup)
    {
        Start(setup);

        Assert.Null(FindHiddenChange(seed));
        Assert.InRange(_uses, 50_000, int.MaxValue);
    }

    [Fact]
    public void The_simulation_finds_a_hidden_change_if_a_mount_is_spared_the_changes_of_others()
    {
        Start(Setup.TwoNodes);
        _directory.ForgedAuthor = Mount.Leases.Author!.Id;

        Assert.NotNull(FindHiddenChange(seed: 1));
    }

    [Fact]
    public void A_change_waits_only_for_leases_on_its_directory_and_only_until_the_mount_confirms()
    {
        Start(Setup.OneNode);
        Exchange();
        Assert.True(_directory.Gate.NoteChange(new DirectoryId(LeasedDirectory.Id + 1)).IsCompleted);
        Assert.True(IsCurrent);

        ChangeByS3(Name);
        Assert.True(_directory.IsWaiting);
        Exchange();
        Assert.False(_directory.IsWaiting);
    }

    [Fact]
    public void A_mount_keeps_its_lease_through_its_own_changes_which_wait_only_for_other_holders()
    {
        Start(Setup.OneNode);
        Exchange();
        _mounts[1].LookUp(Name);
        Exchange();
        for (var change = 0; change < 5; change++)
        {
            Mount.ChangeName(Name, Fate.Reported);
            Exchange(looksUp: false);
            Assert.Equal(_directory.Find(Name), Mount.FindCurrent(Name).Distinct().Single());
        }

        Assert.Equal(1, _directory.Waits);
        Assert.Empty(_mounts[1].FindCurrent(Name));
    }

    [Fact]
    public void Two_mounts_in_one_directory_need_no_more_requests_or_waits_than_if_they_kept_no_leases()
    {
        var keeping = new BindingLeaseProperties().WorkTogether(Setup.TwoNodes);
        var releasing = new BindingLeaseProperties().WorkTogether(Setup.OlderNodes);

        Assert.InRange(keeping.Requests, 1, releasing.Requests);
        Assert.InRange(keeping.Waits, 1, releasing.Waits);
    }

    [Fact]
    public void The_first_change_in_a_new_directory_waits_for_no_recall_if_it_was_released()
    {
        Start(Setup.OlderNodes);
        Exchange();
        var (nodes, leases) = (Mount.Nodes, Mount.Leases);
        var asked = leases.Stamp(Mount.Caller);
        var created = nodes.Add(nodes.Root, "new", nodes.Root.Stored with { Id = LeasedDirectory.Id + 1 }, asked.Tick);
        leases.RecordLookup(created, asked);
        leases.Release(created);

        Assert.False(leases.AcquirePath(created, leases.Stamp(Mount.Caller), isUrgent: true));
        Exchange();
        Assert.True(_directory.Gate.NoteChange(new DirectoryId(LeasedDirectory.Id + 1)).IsCompleted);
        Assert.True(leases.AcquirePath(created, leases.Stamp(Mount.Caller), isUrgent: true));
    }

    [Fact]
    public void A_configuration_change_invalidates_earlier_leases()
    {
        Start(Setup.OneNode);
        Exchange();
        var before = Mount.Leases.Stamp(Mount.Caller);
        Assert.True(Mount.Leases.IsCurrent(Mount.Nodes.Root, before, Mount.Caller));
        _ = _directory.Gate.NoteChange(new DirectoryId(Configuration));
        Exchange();

        Assert.Equal((false, true), (Mount.Leases.IsCurrent(Mount.Nodes.Root, before, Mount.Caller), IsCurrent));
    }

    [Fact]
    public void A_mount_that_delays_a_change_temporarily_loses_its_binding_leases()
    {
        Start(Setup.OneNode);
        Exchange();
        ChangeByS3(Name);
        _directory.Advance(TimeSpan.FromMilliseconds(1));
        _nodes[0].Poll();
        DeliverAll();
        _directory.Advance(BindingTime * 0.75);
        Exchange();
        Assert.False(Mount.Leases.AreBinding);

        _directory.Advance(PendingRecalls.Suspension);
        Exchange();
        Assert.True(IsCurrent);
    }

    private void Start(Setup setup)
    {
        _nodes.Add(new LeasingNode(_directory) { IsOlder = setup == Setup.OlderNodes });
        if (setup != Setup.OneNode)
            _nodes.Add(new LeasingNode(_directory) { IsOlder = setup != Setup.TwoNodes });
        _mounts.AddRange([new LeasingMount(1, _directory, _nodes[0]), new LeasingMount(2, _directory, _nodes[^1])]);
    }

    /// <returns>A description of the first outdated use of a cache, or null if there is none.</returns>
    private string? FindHiddenChange(int seed)
    {
        var random = new Random(seed);
        for (var step = 0; step < 100_000; step++)
        {
            _directory.Advance(
                TimeSpan.FromMilliseconds(random.Next(1000) == 0 ? random.Next(1500) : 1 + random.Next(3))
            );

            // The mounts take turns as the main writer, so that each keeps its lease for a while.
            Step(random, mainWriter: _mounts[step / 10_000 % 2]);
            foreach (var (index, mount) in _mounts.Index())
            foreach (var name in LeasedDirectory.Names.Where(name => !mount.IsAwaited(name)))
            foreach (var entry in mount.FindCurrent(name))
            {
                _uses++;
                if (!_directory.IsRecent(name, entry))
                    return $"step {step}: mount {index} takes version {entry?.Size} of '{name}' for current";
            }
        }

        return null;
    }

    private void Step(Random random, LeasingMount mainWriter)
    {
        var (mount, node) = (_mounts[random.Next(_mounts.Count)], _nodes[random.Next(_nodes.Count)]);
        var name = LeasedDirectory.Names[random.Next(LeasedDirectory.Names.Length)];
        switch (random.Next(400))
        {
            case < 4:
                Change(mainWriter, name, random);
                break;
            case 4 when random.Next(8) == 0:
                Change(mount, name, random);
                break;
            case 5 when random.Next(8) == 0:
                ChangeByS3(name);
                break;
            case 6 when random.Next(20) == 0:
                node.Table.DropAll(_directory.Now);
                break;
            case 7 when random.Next(20) == 0:
                node.Table.Mounts.ToList().ForEach(holder => node.Table.Drop(holder, _directory.Now));
                break;
            case 8 when _directory.LateMessages.Count > 0 && random.Next(2) == 0:
                _directory.Deliver(_directory.LateMessages, 0);
                break;
            case < 35:
                mount.LookUp(name);
                break;
            case < 70:
                mount.Renew();
                break;
            case < 95:
                node.Poll();
                break;
            case var _ when _directory.Messages.Count > 0:
                _directory.Deliver(_directory.Messages, random.Next(_directory.Messages.Count));
                break;
        }
    }

    private static void Change(LeasingMount mount, string name, Random random)
    {
        var fate = random.Next(40) switch
        {
            0 => Fate.Unknown,
            1 => Fate.Unreported,
            _ => Fate.Reported,
        };
        if (random.Next(2) == 0)
            mount.ChangeName(name, fate);
        else
            mount.ChangeFile(name, fate);
    }

    private void ChangeByS3(string name) => _directory.Change(name, _s3.Next(), _ => { });

    /// <summary>Lets each mount look up and change a name of its own, a hundred times a second for a minute.</summary>
    /// <returns>All waits, and the requests after the first second, in which a kept lease is recalled once.</returns>
    private (int Requests, int Waits) WorkTogether(Setup setup)
    {
        Start(setup);
        Exchange();
        var initial = 0;
        for (var round = 0; round < 6000; round++)
        {
            if (round == 100)
                initial = _mounts.Sum(mount => mount.Requests);
            _directory.Advance(TimeSpan.FromMilliseconds(10));
            foreach (var (mount, name) in _mounts.Zip(LeasedDirectory.Names).Where(one => !one.First.IsChanging))
            {
                mount.LookUp(name);
                DeliverAll();
                mount.ChangeName(name, Fate.Reported);
            }

            if (round % 25 == 0 || _directory.IsWaiting)
                RenewAll();
            DeliverAll();
        }

        return (_mounts.Sum(mount => mount.Requests) - initial, _directory.Waits);
    }

    /// <summary>Runs enough rounds for any lease to be recalled and acquired again.</summary>
    private void Exchange(bool looksUp = true)
    {
        for (var round = 0; round < 12; round++)
        {
            _directory.Advance(TimeSpan.FromMilliseconds(30));
            if (looksUp)
                Mount.LookUp(Name);
            RenewAll();
            DeliverAll();
        }
    }

    private void RenewAll()
    {
        _mounts.ForEach(mount => mount.Renew());
        _nodes.ForEach(node => node.Poll());
    }

    private void DeliverAll()
    {
        while (_directory.Messages.Count > 0)
            _directory.Deliver(_directory.Messages, 0);
    }
}
