using System.Collections.Concurrent;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Manages a data server's files that are open for random writes, and the drafts of disconnected clients.
/// </summary>
/// <param name="resumeTimeout">How long an all-or-nothing draft waits for its client.</param>
internal sealed class OpenHandles(HandleDependencies dependencies, TimeSpan resumeTimeout)
{
    /// <summary>How long an ordinary draft is kept and its commit retried.</summary>
    public static readonly TimeSpan DraftLifetime = TimeSpan.FromDays(7);

    /// <summary>The sweep interval. Sweeps touch open drafts, which records when the server last served.</summary>
    public static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);

    /// <summary>The drafts that are in use.</summary>
    private readonly ConcurrentDictionary<string, bool> _inUse = new();

    private readonly HandleTable _writers = new();

    /// <summary>The idle drafts with nothing to commit, and their last change time.</summary>
    private readonly ConcurrentDictionary<string, Instant> _settled = new();

    /// <summary>Opens the file, or resumes the draft of a reconnecting client.</summary>
    /// <param name="isAgain">Whether the client had the file open before, so its draft must exist.</param>
    public Task<TransferOutcome<WriteHandle>> OpenAsync(string capability, bool isAgain, CancellationToken cancel) =>
        TransferStep.Run(FindOrBeginAsync(capability, isAgain, cancel));

    /// <summary>Returns the end of the file's uncommitted writes, or 0. All its writers use this server.</summary>
    public long AcknowledgedLength(FileId file) =>
        _writers.Of(file).Select(handle => handle.Writer.AcknowledgedEnd).DefaultIfEmpty().Max();

    /// <summary>Returns the leases of handles whose files exceed their committed length.</summary>
    public IEnumerable<HandleLease> LeasesOfGrownFiles() =>
        _writers.All.Select(handle => handle.Writer).Where(writer => writer.IsLonger).Select(writer => writer.Lease);

    /// <summary>Commits the acknowledged writes of disconnected clients, and removes expired drafts.</summary>
    public async Task SweepAsync(IFilesystemGate gate)
    {
        var lane = gate.Meter.Scheduler.For(IoClass.Client);
        foreach (var (name, changed) in await lane.Start(gate.Drafts.List))
        {
            var isOld = dependencies.Server.Clock.Now - changed > DraftLifetime;
            if (_inUse.ContainsKey(name))
                await lane.RunAsync(() => TouchIfInService(gate, name));
            else if ((isOld || _settled.GetValueOrDefault(name) != changed) && _inUse.TryAdd(name, true))
                await SweepAsync(gate, name, changed);
        }
    }

    public Task DisconnectAsync(WriteHandle handle) => DisconnectAsync(handle, dependencies.Server.Clock.Now);

    private void TouchIfInService(IFilesystemGate gate, string name)
    {
        if (dependencies.Outages.Poll())
            gate.Drafts.Touch(name);
    }

    private async Task DisconnectAsync(WriteHandle handle, Instant since)
    {
        if (await handle.DisconnectAsync(since) is not { } refusal)
            return;

        var log = refusal.Why == Errno.Exists ? dependencies.Warn : dependencies.Server.Notice;
        log($"can't commit the changes to file {handle.File} after its client disconnected: {refusal.Text}");
    }

    private async Task<WriteHandle> FindOrBeginAsync(string text, bool isAgain, CancellationToken cancel)
    {
        // Ignore the expiry, which only limits when a new open may begin.
        var (capability, forged) = SignedCapability.Open(text, dependencies.Server.Keys(), Instant.Epoch);
        if (forged is not null)
            throw new EosException(forged.Why, forged.Text);
        var gate = dependencies.Server.Find(capability!.Places[0].Fs)
            ?? throw new EosException(Errno.AccessDenied, "the capability is for filesystems of another node");
        var lane = gate.Meter.Scheduler.For(capability);
        lane.Scheduler.Admit(gate.Id, capability);
        var name = Draft.NameOf(capability.Open);
        if (!_inUse.TryAdd(name, true))
            throw new EosException(Errno.TryAgain, "changes from an earlier connection are still being committed");
        WriteHandle handle;
        try
        {
            _settled.TryRemove(name, out _);
            if (await lane.Express.RunAsync(() => Draft.Load(gate.Drafts, name), cancel) is { } before)
                return Register(gate, before, () => Release(name));
            var draft = await lane.RunAsync(() => Begin(gate, text, capability, isAgain), cancel);
            handle = Register(gate, draft, () => Release(name));
        }
        catch
        {
            Release(name);
            throw;
        }

        try
        {
            await handle.Writer.BeginAsync(cancel);
            _writers.Move(handle);
            return handle;
        }
        catch
        {
            await handle.AbandonAsync();
            throw;
        }
    }

    private WriteHandle Register(IFilesystemGate gate, Draft draft, Action ended)
    {
        WriteHandle handle = null!;
        handle = new WriteHandle(
            new DraftWriter(dependencies, gate, draft, End),
            _writers,
            dependencies.Settings.ClientTimeout
        );
        _writers.Add(handle);
        return handle;

        void End()
        {
            _writers.Remove(handle);
            handle.Account?.Stored = handle.Writer.Stored;
            handle.Account?.Dispose();
            ended();
        }
    }

    private Draft Begin(IFilesystemGate gate, string text, Capability capability, bool isAgain)
    {
        var now = dependencies.Server.Clock.Now;
        if (isAgain)
            throw new EosException(Errno.InputOutput, "changes since the last sync are lost");
        if (capability.Grant.Expires <= now)
            throw new EosException(Errno.KeyExpired, "the capability has expired");
        var isStored = capability.Updates is not null;
        var basis = new DraftBasis(capability.File, isStored ? (long)capability.Content.Size!.Value : 0, isStored);
        return Draft.Create(gate.Drafts, Draft.NameOf(capability.Open), text, basis, now);
    }

    private async Task SweepAsync(IFilesystemGate gate, string name, Instant changed)
    {
        var shelf = gate.Drafts;
        var lane = gate.Meter.Scheduler.For(IoClass.Client);
        var age = dependencies.Deletion.ExpiryTime(dependencies.Server.Clock.Now) - changed;
        try
        {
            _settled.TryRemove(name, out _);
            using var draft = await lane.RunAsync(() => Draft.Load(shelf, name));
            if (draft is null)
                return;
            var writer = new DraftWriter(dependencies, gate, draft, () => { });
            if (age > (writer.IsAllOrNothing && writer.IsChanged ? resumeTimeout : DraftLifetime))
                await writer.AbandonAsync();
            else if (writer.CommitsOnDisconnect)
                await DisconnectAsync(Register(gate, draft, () => { }), changed + SweepInterval);
            else if (!writer.IsAllOrNothing || !writer.IsChanged)
                _settled[name] = changed;
        }
        catch (DiskFault fault) when (!fault.IsDamage && age <= DraftLifetime)
        {
            dependencies.Server.Notice($"draft {name} of filesystem {gate.Id} will be retried: {fault.Message}");
        }
        catch (DiskFault fault)
        {
            dependencies.Warn($"draft {name} of filesystem {gate.Id} is discarded: {fault.Message}");
            await lane.RunAsync(() => Draft.Remove(shelf, name));
        }
        finally
        {
            Release(name);
        }
    }

    private void Release(string name) => _inUse.TryRemove(name, out _);
}
