using Eos.Client;
using Eos.Kernel;
using Eos.Mount;
using Eos.Mounts;
using Microsoft.Extensions.Time.Testing;
using static Eos.Api.LeaseProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Simulates a mount, its node and a directory's node, with delayed, lost and reordered messages.</summary>
public sealed class BindingLeaseProperties : IClock
{
    private const ulong Directory = 7;

    private readonly EosClient _caller = new(null!, Claim.Nobody);
    private readonly MountLeaseTable _book = new();
    private readonly NodeTable _nodes = new(
        new Status(default, "/eos", new("", EntryKind.Directory, Directory, default, 0, 0, Checksum.None))
    );
    private readonly Leases _leases;
    private readonly RecallGate _gate;
    private readonly ChangeSource _source;
    private readonly List<Action> _messages = [];
    private readonly List<Task> _changes = [];
    private readonly FakeTimeProvider _timers = new();
    private (RequestStamp Asked, int Version)? _seen;

    private bool _isRenewing;

    public BindingLeaseProperties()
    {
        _leases = new Leases(_nodes, TimeSpan.FromSeconds(30), this) { HasOpenState = true };
        _gate = new RecallGate(this, _timers);
        _source = new ChangeSource(question => _messages.Add(() => Answer(question)));
    }

    public Instant Now
    {
        get;
        private set
        {
            _timers.Advance(value - field);
            field = value;
        }
    } = new(1);

    private int Acknowledged => _changes.FindLastIndex(recall => recall.IsCompleted) + 1;

    private bool IsCurrent => _seen is var (asked, _) && _leases.IsCurrent(_nodes.Root, asked, _caller);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void No_lease_hides_an_acknowledged_change(int seed)
    {
        var random = new Random(seed);
        var uses = 0;
        for (var step = 0; step < 100_000; step++)
        {
            Now += TimeSpan.FromMilliseconds(random.Next(500) == 0 ? random.Next(1500) : 1 + random.Next(5));
            Step(random);

            uses += IsCurrent ? 1 : 0;
            Assert.True(!IsCurrent || _seen!.Value.Version >= Acknowledged, $"step {step}");
        }

        Assert.InRange(uses, 5000, int.MaxValue);
    }

    [Fact]
    public void A_change_waits_only_for_leases_on_its_directory_and_only_until_the_mount_confirms()
    {
        Exchange();
        Assert.True(_gate.NoteChange(new DirectoryId(Directory + 1)).IsCompleted);
        Assert.True(IsCurrent);

        Change();
        Assert.Equal(0, Acknowledged);
        Exchange();
        Assert.Equal(1, Acknowledged);
    }

    [Fact]
    public void The_first_change_in_a_new_directory_waits_for_no_recall()
    {
        Exchange();
        var asked = _leases.Stamp(_caller);
        var created = _nodes.Add(_nodes.Root, "new", _nodes.Root.Stored with { Id = Directory + 1 }, asked.Tick);
        _leases.RecordLookup(created, asked);
        _leases.Release(created);

        Assert.False(_leases.AcquirePath(created, _leases.Stamp(_caller), isUrgent: true));
        Exchange();
        Assert.True(_gate.NoteChange(new DirectoryId(Directory + 1)).IsCompleted);
        Assert.True(_leases.AcquirePath(created, _leases.Stamp(_caller), isUrgent: true));
    }

    [Fact]
    public void A_configuration_change_invalidates_earlier_leases()
    {
        Exchange();
        var before = _seen!.Value.Asked;
        _ = _gate.NoteChange(new DirectoryId(Configuration));
        Exchange();

        Assert.Equal((false, true), (_leases.IsCurrent(_nodes.Root, before, _caller), IsCurrent));
    }

    [Fact]
    public void A_mount_that_delays_a_change_temporarily_loses_its_binding_leases()
    {
        Exchange();
        Change();
        Now += TimeSpan.FromMilliseconds(1);
        _source.Poll(_book, Now);
        Deliver();
        Now += BindingTime * 0.75;
        Exchange();
        Assert.False(_leases.AreBinding);

        Now += PendingRecalls.Suspension;
        Exchange();
        Assert.True(IsCurrent);
    }

    private void Step(Random random)
    {
        switch (random.Next(200))
        {
            case < 2:
                Change();
                break;
            case < 20:
                Read();
                break;
            case < 50:
                Renew();
                break;
            case < 65:
                _source.Poll(_book, Now);
                break;
            case 65 when random.Next(20) == 0:
                _book.DropAll(Now);
                break;
            case 66 when random.Next(20) == 0:
                _book.Mounts.ToList().ForEach(holder => _book.Drop(holder, Now));
                break;
            case var _ when _messages.Count > 0:
                var next = random.Next(_messages.Count);
                var message = _messages[next];
                _messages.RemoveAt(next);
                message();
                break;
        }
    }

    /// <summary>Runs enough rounds for any lease to be recalled and acquired again.</summary>
    private void Exchange()
    {
        for (var round = 0; round < 12; round++)
        {
            Now += TimeSpan.FromMilliseconds(30);
            Read();
            Renew();
            _source.Poll(_book, Now);
            Deliver();
        }
    }

    private void Deliver()
    {
        for (; _messages.Count > 0; _messages.RemoveAt(0))
            _messages[0]();
    }

    private void Change()
    {
        _changes.Add(_gate.NoteChange(new DirectoryId(Directory)));
    }

    private void Read()
    {
        var asked = _leases.Stamp(_caller);
        if (!IsCurrent && _leases.AcquirePath(_nodes.Root, asked, isUrgent: false))
            _seen = (asked, _changes.Count);
    }

    private void Renew()
    {
        if (_isRenewing)
            return;

        var (renewal, sentAt) = (_leases.NextRenewal(1, "") with { Binds = true }, Now);
        _isRenewing = true;
        _messages.Add(() =>
        {
            _book.Receive(renewal, 0, Now);
            _messages.Add(() =>
            {
                var terms = _book.Renew(renewal, 0, "", Now, _source.Last?.Sent);
                _messages.Add(() =>
                {
                    _leases.Accept(terms, sentAt);
                    _isRenewing = false;
                });
            });
        });
    }

    private void Answer(LeaseManagerProtocol.AskChanges question)
    {
        var changes = _gate.HandlePoll("", question, Akka.Actor.ActorRefs.Nobody);

        _messages.Add(() =>
        {
            _source.HandleChanges(changes, _book, Now);
            _book.Registered = _source.RegisteredOf(_book);
            _source.Confirm(_book.Recalls.FindConfirmed(Now) ?? _book.Position);
        });
    }
}
