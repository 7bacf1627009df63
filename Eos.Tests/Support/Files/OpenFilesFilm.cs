using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support.Raft;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>
/// One seeded run of clients that open, write, cut, read, sync, close, rename, remove and vanish, while disk, links and
/// server fail. After each step every name has exactly what the answers say: all of a commit that succeeded, and all or
/// nothing of one that failed.
/// </summary>
internal sealed class OpenFilesFilm
{
    private const int Steps = 120;
    private static readonly string[] Names = ["/eos/dev/a", "/eos/dev/b", "/eos/dev/d/c"];

    private readonly Chances _chances;
    private readonly SimServers _servers;
    private readonly Dictionary<string, ModelFile> _files = [];
    private readonly List<Client> _clients = [];
    private OpenHandles _handles;

    private OpenFilesFilm(ulong seed)
    {
        _chances = new Chances(seed);
        _servers = new SimServers(_chances);
        _handles = new OpenHandles(_servers.Parts, TimeSpan.FromHours(1));
        _servers.Eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1ff));
    }

    /// <returns>How many commits have counted.</returns>
    public static async Task<int> ShowAsync(ulong seed)
    {
        var film = new OpenFilesFilm(seed);
        for (var step = 0; step < Steps; step++)
        {
            await film.StepAsync();
            foreach (var name in Names)
                Assert.True(film.Agrees(name), $"seed {seed}, step {step}: {name} has other bytes than were answered");
        }
        return film.Commits;
    }

    private int Commits { get; set; }

    private bool Agrees(string name) =>
        _servers.Read(name) is { } stored
            ? _files.TryGetValue(name, out var file) && file.Bytes.SequenceEqual(stored)
            : !_files.ContainsKey(name);

    private async Task StepAsync()
    {
        await _servers.PauseAsync(TimeSpan.FromMilliseconds(1));
        var client = _clients.Count == 0 ? null : _chances.Pick(_clients);
        var (name, other) = (_chances.Pick(Names), _chances.Pick(Names));
        var roll = _chances.Below(100);
        if (roll < 4)
            Rename(name, other);
        else if (roll < 6 && _servers.Eos.Do(h => new RemoveFile(h, name)) is Done)
            _files.Remove(name);
        else if (roll < 9)
            await RestartAsync(cutsPower: _chances.Of(0.3));
        else if (client is null || (roll < 25 && _clients.Count < 4))
            await OpenAsync(name);
        else
            await (
                roll switch
                {
                    < 65 => ChangeAsync(client),
                    < 75 => ReadAsync(client),
                    < 85 => CommitAsync(client, closes: false),
                    < 92 => CommitAsync(client, closes: true),
                    _ => LeaveAsync(client),
                }
            );
    }

    private void Rename(string from, string to)
    {
        if (
            from != to
            && _servers.Eos.Do(h => new Rename(h, from, to, true)) is Done
            && _files.Remove(from, out var file)
        )
            _files[to] = file;
    }

    private async Task OpenAsync(string name)
    {
        var isWhole = !_files.ContainsKey(name) || _chances.Of(0.25);
        var opening = _chances.Of(0.15) ? Opening.HandleAllOrNothing : Opening.Handle;
        var answer = _servers.Eos.Do(h =>
            isWhole
                ? new OpenWrite(h, name, null, true, null) { Opening = opening }
                : new OpenUpdate(h, name) { Opening = opening }
        );
        var capability = Assert.IsType<Redirect>(answer).Capability;
        var (handle, refusal) = await _handles.OpenAsync(capability, isAgain: false, default);
        Assert.Null(refusal);
        var client = new Client(name, capability, opening == Opening.HandleAllOrNothing) { Handle = handle! };
        client.Replaces = _files.GetValueOrDefault(name);
        if (!_files.ContainsKey(name) && !client.IsAllOrNothing)
            client.File = _files[name] = new ModelFile();
        else if (!isWhole)
            client.File = _files[name];
        client.Seen = client.File?.Version ?? 0;
        _clients.Add(client);
    }

    private async Task ChangeAsync(Client client)
    {
        var bytes = _chances.Of(0.15) ? null : HttpFiles.Bytes(_chances.Below(1000), 1 + _chances.Below(40));
        var change = new FileChange(_chances.Below(120), bytes);
        var isFull = _chances.Of(0.03);
        _servers.Shelf.Room = isFull ? 0 : ulong.MaxValue;
        _servers.Shelf.Failing = isFull ? 0 : 0.01;
        var refusal = await (
            bytes is null
                ? client.Handle.SetLengthAsync(change.At, default)
                : client.Handle.WriteAsync(change.At, bytes, default)
        );
        Calm();
        if (refusal is null)
        {
            client.Changes.Add(change);
            return;
        }

        // A failure is final, and nothing of its step counts. What came before it may.
        Assert.Equal(refusal, await client.Handle.WriteAsync(0, new byte[1], default));
        Assert.Equal(refusal, await client.Handle.CloseAsync());
        _clients.Remove(client);
        if (isFull && client is { File: not null, IsAllOrNothing: false })
            Count(client);
    }

    private async Task ReadAsync(Client client)
    {
        if (client.File is { } file && (file.Version != client.Seen || !_files.ContainsValue(file)))
            return; // others have changed it meanwhile
        var expected = client.Result();
        Assert.Equal(expected.Count, client.Handle.Length);
        var all = new byte[expected.Count + 1];
        for (int at = 0, read = -1; read != 0; at += read)
            read = (await client.Handle.ReadAsync(all.AsMemory(at), at, default)).Value;
        Assert.Equal([.. expected, 0], all);
    }

    private async Task CommitAsync(Client client, bool closes)
    {
        var isCalm = _chances.Of(0.6);
        if (!isCalm)
            (_servers.Losing, _servers.Shelf.Failing) = (_chances.Unit(), 0.03);
        if (!isCalm && _chances.Of(0.2))
            _servers.Shelf.Flip(Draft.NameOf(SignedCapability.Peek(client.Capability)!.Open));
        var refusal = await (closes ? client.Handle.CloseAsync() : client.Handle.SyncAsync());
        Calm();
        var isGone = client.File is { } file && !_files.ContainsValue(file) && client.Changes.Count > 0;
        Assert.True(isGone ? refusal is not null : refusal is null || !isCalm, $"the commit says '{refusal}'");
        var isDue = client.File is null ? closes || (!client.IsAllOrNothing && client.Changes.Count > 0) : !isGone;
        if (isDue && (refusal is null || HasCounted(client)))
            Count(client);
        if (refusal is not null)
            Assert.Equal(refusal, await client.Handle.CloseAsync());
        if (refusal is null && !closes && !isCalm)
            await client.Handle.AbandonAsync(); // its draft may have a flipped byte that nothing has read
        if (closes || refusal is not null || !isCalm)
            _clients.Remove(client);
    }

    private bool HasCounted(Client client)
    {
        var name = client.File is null ? client.Name : _files.First(f => f.Value == client.File).Key;
        return _servers.Eos.Do(h => new Inform(h, name)) is FileInformation { File.Id: var id }
            && id == client.Handle.File
            && _servers.Read(name)!.SequenceEqual(client.Result());
    }

    private async Task LeaveAsync(Client client)
    {
        await _handles.LeaveAsync(client.Handle);
        await ComeBackAsync(client, CountUnasked(client));
    }

    /// <summary>The server is killed, and starts again.</summary>
    private async Task RestartAsync(bool cutsPower)
    {
        await _handles.SweepAsync(_servers); // it has run until now
        _handles = new OpenHandles(_servers.Parts, TimeSpan.FromHours(1));
        if (cutsPower)
            _servers.Shelf.CutPower();
        await _handles.SweepAsync(_servers);
        var kept = _clients.Select(client => (client, !cutsPower && CountUnasked(client))).ToList();
        foreach (var (client, isKept) in kept)
            await ComeBackAsync(client, isKept);
    }

    /// <returns>False: answered bytes have no file any more.</returns>
    private bool CountUnasked(Client client)
    {
        if (client.IsAllOrNothing || client.Changes.Count == 0)
            return true;
        if (client.File is { } file && !_files.ContainsValue(file))
            return false;
        if (client.File is null && _files.TryGetValue(client.Name, out var there) && there != client.Replaces)
            return false;
        Count(client);
        return true;
    }

    /// <summary>A client whose bytes are lost never goes on.</summary>
    private async Task ComeBackAsync(Client client, bool isKept)
    {
        var (handle, _) = await _handles.OpenAsync(client.Capability, isAgain: true, default);
        Assert.Equal(isKept, handle is not null);
        if (handle is null)
            _clients.Remove(client);
        else
            client.Handle = handle;
    }

    private void Count(Client client)
    {
        if (client.File is not null && client.Changes.Count == 0)
            return;
        var bytes = client.Result();
        client.File ??= _files[client.Name] = new ModelFile();
        client.File.Bytes = bytes;
        client.Seen = ++client.File.Version;
        client.Changes.Clear();
        Commits++;
    }

    private void Calm() => (_servers.Losing, _servers.Shelf.Failing, _servers.Shelf.Room) = (0, 0, ulong.MaxValue);

    private sealed class ModelFile
    {
        public List<byte> Bytes { get; set; } = [];

        public int Version { get; set; }
    }

    private sealed class Client(string name, string capability, bool isAllOrNothing)
    {
        public string Name => name;

        public string Capability => capability;

        public bool IsAllOrNothing => isAllOrNothing;

        public required WriteHandle Handle { get; set; }

        /// <summary>Null: it writes a whole file, which is not stored yet.</summary>
        public ModelFile? File { get; set; }

        /// <summary>What had the name at the open.</summary>
        public ModelFile? Replaces { get; set; }

        /// <summary>The version of the file that it has opened or committed.</summary>
        public int Seen { get; set; }

        public List<FileChange> Changes { get; } = [];

        /// <summary>As on a local disk, if the changes were made now.</summary>
        public List<byte> Result()
        {
            var bytes = File?.Bytes.ToList() ?? [];
            Changes.ForEach(change => change.ApplyTo(bytes));
            return bytes;
        }
    }
}
