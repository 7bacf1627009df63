using Akka.Event;
using Eos.Fst;
using Eos.Journal;
using Eos.Kernel;
using Eos.Master;
using Eos.Remoting;
using static Eos.Kv.SystemProtocol;
using Rows = System.Collections.Immutable.ImmutableSortedDictionary<string, string?>;

namespace Eos.Roster;

/// <summary>
/// One node's part in the roster. It follows the format and the keys of the instance, stores them in its data folder,
/// and says in its node info how far it is.
/// </summary>
/// <param name="self">The node info without what changes while the node runs.</param>
internal sealed class NodeRoster(KvClient client, NodeInfo self, KeyRing ring, FormatFile file, ILoggingAdapter log)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ClusterLook _look = new(client);
    private volatile RosterState? _last;
    private SigningKeys? _signing;
    private int _format = file.Read();
    private string _problem = "";

    public NodeInfo Self => self;

    /// <summary>This node's part of the roster, as its uplink has it. Null: it asks the group.</summary>
    public Func<RosterState>? Given { get; init; }

    /// <summary>The last status of this node's member of the group. Null: there is none.</summary>
    public Func<Raft.RaftNodeProtocol.MemberStatus?> Member { get; set; } = () => null;

    /// <summary>When the certificate of its ports expires, in seconds since 1970. 0: it has none.</summary>
    public Func<uint> CertificateExpires { get; init; } = () => 0;

    /// <summary>Kept by this node's gateway, if it has one.</summary>
    public LinkedNodes Linked { get; } = new();

    /// <summary>The roster at the last look.</summary>
    public RosterState Last => _last ?? throw NotJoined();

    public SigningKeys Signing => _signing ?? throw NotJoined();

    /// <summary>The format in which this node stores. Code that writes something new asks for it first.</summary>
    public int Format => Volatile.Read(ref _format);

    public bool IsDrained => Last.Drains.ContainsKey(self.Place);

    /// <summary>Returns when the group has this run's node info. Before the node stores or signs anything.</summary>
    /// <exception cref="EosException">ENOTSUP: this build does not know the format of the instance.</exception>
    public async Task JoinAsync(CancellationToken cancel)
    {
        while (!await FollowAsync().ConfigureAwait(false))
            cancel.ThrowIfCancellationRequested();
    }

    /// <summary>Follows the group until it is cancelled.</summary>
    public async Task KeepAsync(TimeSpan interval, CancellationToken cancel)
    {
        using var timer = new PollTimer(interval);
        await using var ending = cancel.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None).ConfigureAwait(false))
        {
            try
            {
                await FollowAsync().ConfigureAwait(false);
            }
            catch (EosException e)
            {
                log.Error("the keys and the format of the instance can't be followed: {0}", e.Message);
            }
        }
    }

    /// <summary>The roster of now. Null: the group does not answer.</summary>
    public async Task<RosterState?> ReadAsync() =>
        await _look.TakeAsync(Timeout).ConfigureAwait(false) is { } picture
            ? Linked.AddTo(RosterState.From(picture))
            : null;

    /// <summary>False: the group has another version by now, or does not answer.</summary>
    private async Task<bool> WriteAsync(ulong? version, Rows rows) =>
        await client.DoAsync(new SetConfiguration(version, rows, null), Timeout).ConfigureAwait(false)
        is ConfigurationSet;

    /// <summary>True: the node info in the group says how this node is.</summary>
    private async Task<bool> FollowAsync()
    {
        if ((Given?.Invoke() ?? await ReadAsync().ConfigureAwait(false)) is not { } roster)
            return false;
        if (roster.Format == 0)
        {
            // an instance with keys is of a release without formats: its administrator says when it moves on
            var format = roster.SigningKeys is null ? self.Levels.Formats.Highest : self.Levels.Formats.Lowest;
            var rows = RosterState.WriteFormat(format);
            if (roster.SigningKeys is null && format >= Levels.VerifiedMetadata)
                rows = rows.Add(StoreId.Row, StoreId.CreateNew());
            await WriteAsync(roster.Version, rows).ConfigureAwait(false);
            return false;
        }
        if (roster.SigningKeys is not { } signing)
        {
            await new CapabilityKeyBook(client).LoadAsync(Timeout).ConfigureAwait(false);
            return false;
        }
        if (self.Levels.Check(roster.Format, "the instance") is { } unknown)
            throw new EosException(unknown.Why, unknown.Text);

        _last = roster;
        (_signing ??= new SigningKeys(signing)).Set(signing);
        Store(roster);
        var info = self with
        {
            Format = Format,
            ClusterKeys = ring.Keys.Pins,
            Signs = signing.Current.Id,
            AlsoAccepts = signing.Previous?.Id ?? 0,
            Problem = _problem,
            CertificateExpires = CertificateExpires(),
        };
        if (Member() is { } member)
            info = info.WithMember(member);

        // A member whose disk is full may be unable to store its node info. This node's health reports it anyway.
        if (
            info.MemberTrouble.Length > 0
            && roster.NodeInfos.FirstOrDefault(old => old.Node == info.Node) is { } stored
        )
            _last = roster with { NodeInfos = roster.NodeInfos.Replace(stored, info) };

        // Given rows are as old as their last change. Commands wait for a linked node until its node info is as they
        // want.
        var version = Given is null ? roster.Version : default(ulong?);
        return roster.NodeInfos.Contains(info)
            || await WriteAsync(version, RosterState.Write(info)).ConfigureAwait(false);
    }

    /// <summary>What the disk refuses is reported in the node info, and tried again at the next look.</summary>
    private void Store(RosterState roster)
    {
        var problem = "";
        try
        {
            StoreFormat(roster.Format);
            if (roster.Rotation is { } rotation)
                StoreKeys(rotation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problem = e.Message;
        }
        if (problem.Length > 0 && problem != _problem)
            log.Warning("a new key or format can't be stored: {0}", problem);
        _problem = problem;
    }

    private void StoreFormat(int format)
    {
        if (format <= Format)
            return;
        file.Write(format);
        Volatile.Write(ref _format, format);
        log.Info("the data folder has format {0}", format);
    }

    private void StoreKeys(KeyRotation rotation)
    {
        var keys = ring.Keys;
        if (rotation.Step != RotationStep.Retired)
        {
            if (rotation.IsIn(keys.Pins) || !rotation.Old.Contains(keys.Current.Fingerprint))
                return;
            ring.Store(keys.Current.Secret, rotation.Secret);
            log.Info("the keytab has a new cluster key beside the old one");
        }
        else if (keys.Next is { } next && next.Fingerprint == rotation.New)
        {
            ring.Store(next.Secret, null);
            log.Info("the old cluster key is retired");
        }
    }

    private static EosException NotJoined() => new(Errno.TryAgain, "the node is starting");
}
