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
/// Keeps one node in sync with the roster. It stores the instance's format and keys in the node's data folder, and
/// publishes its progress in the node info.
/// </summary>
/// <param name="self">The part of the node info that does not change while the node runs.</param>
internal sealed class NodeRoster(KvClient client, NodeInfo self, KeyRing ring, FormatFile file, ILoggingAdapter log)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ClusterLook _reader = new(client);
    private readonly VoterGrowth _growth = new();
    private volatile RosterState? _last;
    private SigningKeys? _signing;
    private int _format = file.Read();
    private string _problem = "";

    public NodeInfo Self => self;

    public required NodeEncryption Encryption { get; init; }

    /// <summary>Supplies the roster from this node's uplink. If null, the metadata store is read instead.</summary>
    public Func<RosterState>? UplinkRoster { get; init; }

    /// <summary>Returns the latest status of this node's Raft member, or null if there is none.</summary>
    public Func<Raft.RaftNodeProtocol.MemberStatus?> Member { get; set; } = () => null;

    /// <summary>Returns the expiry time of the node's TLS certificate, in Unix seconds, or 0 if it has none.</summary>
    public Func<uint> CertificateExpires { get; init; } = () => 0;

    /// <summary>Returns the current value of <see cref="NodeInfo.UncoveredNames"/>.</summary>
    public Func<string> UncoveredNames { get; init; } = () => "";

    /// <summary>Returns the current value of <see cref="NodeInfo.IsStarved"/>.</summary>
    public Func<bool> IsStarved { get; set; } = () => false;

    /// <summary>
    /// Checks whether a converted store may get a new id. A restored one must wait, since its disks may have the id.
    /// </summary>
    public Func<bool> MayCreateStoreId { get; set; } = () => false;

    /// <summary>The live nodes with uplinks, maintained by this node's gateway if it has one.</summary>
    public LinkedNodes Linked { get; } = new();

    /// <summary>The roster as of the last poll.</summary>
    public RosterState Last => _last ?? throw NotJoined();

    public SigningKeys Signing => _signing ?? throw NotJoined();

    /// <summary>The format in which this node stores data. Check it before writing newer kinds of data.</summary>
    public int Format => Volatile.Read(ref _format);

    public bool RequiresEncryption => Last.Encryption.IsRequired;

    public bool IsDrained => Last.Drains.ContainsKey(self.Address);

    /// <summary>
    /// Waits until this node's info is stored. Call it after an older format is converted, and before storing or
    /// signing anything.
    /// </summary>
    /// <exception cref="EosException">
    /// ENOTSUP if this build does not support the instance's format, or EIO if the data folder can't be marked with it.
    /// </exception>
    /// <exception cref="Akka.Configuration.ConfigurationException">The data folder must be encrypted.</exception>
    public async Task JoinAsync(CancellationToken cancel)
    {
        while (!await SyncAsync().ConfigureAwait(false))
            cancel.ThrowIfCancellationRequested();
    }

    /// <summary>Polls the roster and applies its changes until cancelled.</summary>
    public async Task PollAsync(TimeSpan interval, CancellationToken cancel)
    {
        using var timer = new PollTimer(interval);
        await using var ending = cancel.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None).ConfigureAwait(false))
        {
            try
            {
                await SyncAsync().ConfigureAwait(false);
            }
            catch (EosException e)
            {
                log.Error("failed to update this node to the keys and the format of the instance: {0}", e.Message);
            }
        }
    }

    /// <summary>Reads the current roster. Returns null if the metadata store does not respond.</summary>
    public async Task<RosterState?> ReadAsync() =>
        await _reader.TakeAsync(Timeout).ConfigureAwait(false) is { } picture
            ? Linked.AddTo(RosterState.From(picture))
            : null;

    /// <summary>Writes rows. Returns false on a version conflict or if the metadata store does not respond.</summary>
    private async Task<bool> WriteAsync(ulong? version, Rows rows) =>
        await client.DoAsync(new SetConfiguration(version, rows, null), Timeout).ConfigureAwait(false)
        is ConfigurationSet;

    /// <summary>Applies the roster and publishes the node info. Returns true if the stored info is current.</summary>
    private async Task<bool> SyncAsync()
    {
        if ((UplinkRoster?.Invoke() ?? await ReadAsync().ConfigureAwait(false)) is not { } roster)
            return false;
        if (roster.Format == 0)
        {
            var rows = RosterState.WriteFormat(self.Levels.Formats.Highest).Add(StoreId.Row, StoreId.CreateNew());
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
        if (roster.Store is null && MayCreateStoreId())
            await WriteAsync(roster.Version, RosterState.WriteStoreId(StoreId.CreateUpgraded())).ConfigureAwait(false);
        if (UplinkRoster is null && Encryption.IsMissingFrom(roster))
        {
            if (await WriteAsync(roster.Version, RosterState.Write(Encryption.Stored)).ConfigureAwait(false))
                log.Warning("the metadata is older than the requirement of encryption, which now applies again");
            roster = roster with { Encryption = Encryption.Stored };
        }

        var isJoining = _last is null;
        _last = roster;
        (_signing ??= new SigningKeys(signing)).Set(signing);
        Store(roster);
        if (isJoining)
            Encryption.CheckDataFolder(roster.Encryption);
        if (Format < self.Levels.Formats.Lowest) // An older release would open the folder, and misread new data.
            throw new EosException(Errno.InputOutput, $"the data folder's format can't be stored: {_problem}");

        var info = self with
        {
            Format = Format,
            ClusterKeys = ring.Keys.Pins,
            SigningKeyId = signing.Current.Id,
            SecondKeyId = signing.Previous?.Id ?? 0,
            Problem = _problem,
            CertificateExpires = CertificateExpires(),
            UncoveredNames = UncoveredNames(),
            IsStarved = IsStarved(),
        };
        info = Encryption.AddTo(info);
        if (Member() is { } member)
        {
            var isGrowing = _growth.Observe(member.Membership.Voters.Count) && member.Leadership.Serves;
            info = info.WithMember(member) with { IsGroupGrowing = isGrowing };
        }

        // A member whose disk is full may be unable to store its node info. This node's health reports it anyway.
        if (
            info.MemberTrouble.Length > 0
            && roster.NodeInfos.FirstOrDefault(old => old.Node == info.Node) is { } stored
        )
            _last = roster with { NodeInfos = roster.NodeInfos.Replace(stored, info) };

        // An uplink's roster version may be stale, so skip the version check. Commands wait for a linked node's info.
        var version = UplinkRoster is null ? roster.Version : default(ulong?);
        return roster.NodeInfos.Contains(info)
            || await WriteAsync(version, RosterState.Write(info)).ConfigureAwait(false);
    }

    /// <summary>Stores the roster in the data folder. Errors appear in the node info, and polls retry.</summary>
    private void Store(RosterState roster)
    {
        var problem = "";
        try
        {
            StoreFormat(roster.Format);
            Encryption.Store(roster);
            if (roster.Rotation is { } rotation)
                StoreKeys(rotation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problem = ErrorText.Of(e);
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
        log.Info("the data folder now has format {0}", format);
    }

    private void StoreKeys(KeyRotation rotation)
    {
        var keys = ring.Keys;
        if (rotation.Step != RotationStep.Retired)
        {
            if (rotation.IsIn(keys.Pins) || !rotation.Old.Contains(keys.Current.Fingerprint))
                return;
            ring.Store(keys.Current.Secret, rotation.Secret);
            log.Info("the keytab now has a new cluster key in addition to the old one");
        }
        else if (keys.Next is { } next && next.Fingerprint == rotation.New)
        {
            ring.Store(next.Secret, null);
            log.Info("the old cluster key is retired");
        }
    }

    private static EosException NotJoined() => new(Errno.TryAgain, "the node is starting");
}
