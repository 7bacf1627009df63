using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;
using Eos.Namespace;

namespace Eos.Tests.Support.Files;

/// <summary>
/// The expected contents of every file. When a directory accepts a commit, the writer's acknowledged changes are
/// applied to the file's current contents. No expected data comes from the code under test.
/// </summary>
internal sealed class FileModel
{
    private readonly SimServers _world;
    private readonly Dictionary<DirectoryId, string> _folders;
    private readonly Dictionary<OpenId, (ModelWriter Writer, int From, int To)> _intents = [];
    private readonly Dictionary<OpenId, byte[]> _versions = [];
    private readonly Dictionary<(OpenId, FsId), (long Changes, int? Stripe)> _inspected = [];

    public FileModel(SimServers world, Dictionary<DirectoryId, string> folders)
    {
        _world = world;
        _folders = folders;
        world.Committed += Accept;
    }

    /// <summary>Raised when LRU has removed a file, with the file's locations and the job's start time.</summary>
    public event Action<ModelFile, FsId[], Instant>? Expired;

    public IEnumerable<string> Folders => _folders.Values;

    public OrderedDictionary<string, ModelFile> Files { get; } = [];

    public int Commits { get; private set; }

    public byte[] BytesOf(OpenId version) =>
        _versions.GetValueOrDefault(version) ?? throw new InvalidOperationException($"{version} was never committed");

    public bool Has(ModelFile? file) => file is not null && Files.ContainsValue(file);

    /// <summary>Records that a commit of this open will contain the writer's current changes.</summary>
    public void Expect(OpenId open, ModelWriter writer) =>
        _intents[open] = (writer, writer.Known, writer.Changes.Count);

    /// <summary>
    /// Checks that each name refers to the expected file and that every location has its data, even if its node is
    /// down. Only the one copy that the simulation has damaged may be bad.
    /// </summary>
    public void Check(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            var found = Find(name);
            var file = Files.GetValueOrDefault(name);
            Assert.True(found?.Open == file?.Version, $"{name} is not the file that was committed last");
            if (found is not null)
                CheckCopies(name, found, file!);
        }
    }

    public FileRecord? Find(string name) => (FolderOf(name).Entries.Find(Path.GetFileName(name)) as FileEntry)?.File;

    /// <summary>Counts the intact replicas, or the distinct intact stripes, of a file.</summary>
    public int CountGoodCopies(string name)
    {
        var found = Find(name)!;
        var good = found.Content.Locations.Select(fs => Inspect(found, Files[name], fs)).OfType<int>();
        return (found.Content.Layout.IsCoded ? good.Distinct() : good).Count();
    }

    /// <summary>Checks whether a version was committed, and a filesystem has its whole replica or stripe.</summary>
    public bool HasVersion(FsId fs, FileRecord file, OpenId version) =>
        _versions.TryGetValue(version, out var bytes) && Compare(_world[fs], file, version, bytes) is not null;

    public bool HasSurplus(string name) =>
        Find(name)!.Content is var content && content.Locations.Length > content.Layout.Stripes;

    /// <summary>Returns a client's current open of the given name, or null.</summary>
    public DirectoryProtocol.OpenRecord? FindOpen(string name) =>
        FolderOf(name).Current.TryGetValue(Path.GetFileName(name), out var id)
        && FolderOf(name).Opens[id] is { Plan.Converts: null } open
            ? open
            : null;

    /// <summary>Checks whether the name's open may still commit. An update of a replaced file can't.</summary>
    public bool IsBeingWritten(string name) =>
        FindOpen(name) is { } open && (open.Plan.Updates is null || open.File == Files[name].Id);

    public void Expire(string name, FsId[] places, Instant jobBegun)
    {
        Files.Remove(name, out var file);
        Expired?.Invoke(file!, places, jobBegun);
    }

    private DirectoryState FolderOf(string name) =>
        _world.Eos.State(_folders.First(folder => SimDisk.IsIn(name, folder.Value)).Key);

    private void Accept(FstProtocol.CommitFile commit, DirectoryProtocol.OpenRecord open)
    {
        var name = $"{_folders[commit.Directory]}/{open.Name}";
        if (open.Plan.Converts is { } source)
        {
            Assert.True(Files[name].Version == source, $"the conversion of {name} undoes a write");
            Files[name].Version = commit.Open;
            _versions[commit.Open] = Files[name].Bytes;
            return;
        }

        Assert.True(_intents.TryGetValue(commit.Open, out var intent), $"{name} is committed for nobody");
        var (writer, from, to) = intent;
        var file = commit.IsUpdate ? Files[name] : Files[name] = new ModelFile(commit.File);
        Assert.True(file.Id == commit.File, $"the update of file {commit.File} is committed to {name}, another one");
        file.Bytes = _versions[commit.Open] = FileChange.Apply(file.Bytes, writer.Changes[from..to]);
        file.Version = commit.Open;
        file.Written = _world.Eos.Now;
        file.Writers.Add(writer);
        writer.File = file;
        writer.Stored = Math.Max(writer.Stored, to);
        writer.Next = commit.Next;
        Commits++;
        _world.Note($"{name} is file {commit.File}, by {writer}, on {string.Join(',', commit.Locations)}");
    }

    private void CheckCopies(string name, FileRecord found, ModelFile file)
    {
        var (layout, places) = (found.Content.Layout, found.Content.Locations);
        Assert.True(found.Content.Size == (ulong)file.Bytes.Length, $"{name} has another size than was answered");
        if (layout.Checksum != ChecksumType.None && file.ChecksummedVersion != file.Version)
            Assert.True(
                found.Content.Checksum == ChecksumStream.Compute(layout.Checksum, file.Bytes),
                $"{name} has the checksum of other bytes than were answered"
            );
        file.ChecksummedVersion = file.Version;

        var good = places.Where(fs => Inspect(found, file, fs) is not null).ToList();
        foreach (var fs in places.Except(good))
            Assert.True(
                fs == file.Damaged,
                $"filesystem {fs} has not the bytes of {name} ({found.Open}) that were answered, but: {NamesOf(found.Id, fs)}"
            );
        var copies = CountGoodCopies(name);
        if (copies == places.Length && file.Damaged is { } healed && IsSettled(_world[healed], found))
            file.Damaged = null;
        var stripes = places.Select(fs => $"{fs}:{Inspect(found, file, fs)}");
        // The log of a fill stands in for one copy.
        var excused = (file.Damaged is null ? 0 : 1) + (found.Content.Fills.IsEmpty ? 0 : 1);
        var least = Scheduling.FillPolicy.MinCopies(layout, layout.Stripes) - excused;
        Assert.True(copies >= least, $"{name} has {copies} good copies: {string.Join(' ', stripes)}");
    }

    private static bool IsSettled(SimNode node, FileRecord file) =>
        node.Disk.HasStoredNames && !node.Inspector.IsUnsettled(file.Id, file.Open);

    private string NamesOf(FileId file, FsId fs) =>
        string.Join(' ', _world[fs].Disk.Names.Keys.Where(path => path.Contains($"/{file}", StringComparison.Ordinal)));

    /// <summary>Returns a copy's stripe index (0 for a replica), or null if it is missing or corrupt.</summary>
    private int? Inspect(FileRecord found, ModelFile file, FsId fs)
    {
        var node = _world[fs];
        if (_inspected.TryGetValue((found.Open, fs), out var known) && known.Changes == node.Disk.Changes)
            return known.Stripe;
        var verdict = Compare(node, found, found.Open, file.Bytes);
        _inspected[(found.Open, fs)] = (node.Disk.Changes, verdict);
        return verdict;
    }

    /// <inheritdoc cref="Inspect"/>
    private static int? Compare(SimNode node, FileRecord found, OpenId version, byte[] expected)
    {
        try
        {
            using var stored = node.Inspector.Open(found.Id, version);
            var bytes = new byte[stored.Length];
            for (var at = 0; at < bytes.Length; )
                at += stored.Read(bytes.AsSpan(at), at);
            var index = stored.Record.Stripe?.Index;
            var wanted = index is { } i ? StripeOf(expected, found.Content.Layout, i) : expected;
            return bytes.AsSpan().SequenceEqual(wanted) ? index ?? 0 : null;
        }
        catch (DiskFault)
        {
            return null;
        }
    }

    private static byte[] StripeOf(byte[] file, LayoutId layout, int index)
    {
        var geometry = StripeGeometry.Of(layout, (ulong)file.Length);
        var stripes = Enumerable.Range(0, layout.Stripes).Select(_ => new byte[geometry.StripeLength]).ToArray();
        var at = 0;
        foreach (var cell in geometry.CellsIn(0, (int)geometry.StripeLength))
        {
            file.AsSpan(at, cell.Length).CopyTo(stripes[cell.Stripe].AsSpan(cell.Offset));
            at += cell.Length;
        }
        if (index >= layout.Needed && file.Length > 0)
            ErasureCode.Create(layout.Needed, layout.Parities).Encode([.. stripes.Select(stripe => stripe.AsMemory())]);
        return stripes[index];
    }
}

internal sealed class ModelFile(FileId id)
{
    public FileId Id => id;

    public byte[] Bytes { get; set; } = [];

    public OpenId Version { get; set; }

    /// <summary>The time of the last commit by a client.</summary>
    public Instant Written { get; set; }

    /// <summary>The last version whose checksum was verified.</summary>
    public OpenId ChecksummedVersion { get; set; }

    /// <summary>The writer of each commit, in order.</summary>
    public List<ModelWriter> Writers { get; } = [];

    /// <summary>The filesystem whose copy the simulation has damaged.</summary>
    public FsId? Damaged { get; set; }

    /// <summary>Whether a job is verifying the copies before a drop, and so would miss later damage.</summary>
    public bool IsBeingVerified { get; set; }
}

/// <summary>The changes that were acknowledged to a writing client.</summary>
internal sealed class ModelWriter(string name)
{
    public List<FileChange> Changes { get; } = [];

    /// <summary>The number of changes that are part of accepted commits.</summary>
    public int Stored { get; set; }

    /// <summary>The number of changes that the server knows to be committed and will not send again.</summary>
    public int Known { get; set; }

    /// <summary>The file being written, or null for a new file that is not committed yet.</summary>
    public ModelFile? File { get; set; }

    /// <summary>The open under which an update continues after a sync.</summary>
    public OpenId? Next { get; set; }

    /// <summary>Returns the contents that the file would have if the pending changes were applied now.</summary>
    public byte[] Result() => FileChange.Apply(File?.Bytes ?? [], Changes[Known..]);

    public override string ToString() => name;
}

/// <summary>A write at an offset or, if there are no bytes, a change of the file's length.</summary>
internal sealed record FileChange(int At, ReadOnlyMemory<byte>? Bytes)
{
    public static byte[] Apply(byte[] before, IEnumerable<FileChange> changes)
    {
        var file = new MemoryStream();
        file.Write(before);
        foreach (var (at, bytes) in changes)
        {
            file.SetLength(bytes is { } some ? Math.Max(file.Length, at + some.Length) : at);
            file.Position = at;
            file.Write(bytes.GetValueOrDefault().Span);
        }
        return file.ToArray();
    }

    public override string ToString() => Bytes is { } bytes ? $"writes {bytes.Length} at {At}" : $"cuts at {At}";
}
