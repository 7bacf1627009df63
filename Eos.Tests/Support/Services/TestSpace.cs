using Eos.Api;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>The filesystems and files of one test in a <see cref="ServiceInstance"/>.</summary>
internal sealed class TestSpace(ServiceInstance eos, string name, bool hasPacks)
{
    private readonly Dictionary<string, byte[]> _files = [];

    public string Name => name;

    public string Directory => $"/eos/dev/{name}";

    public List<FsId> Filesystems { get; } = [];

    /// <summary>Adds filesystems to a group and waits until they are online.</summary>
    public async Task<FsId[]> AddAsync(int group, int[] nodes, string geotag = "here")
    {
        var added = new List<FsId>();
        foreach (var node in nodes)
            added.Add(await eos.AddFilesystemAsync(name, group, node, geotag, hasPacks));
        Filesystems.AddRange(added);

        // A running startup sweep would set aside a replica that a test has copied, but not yet given its record.
        await Eventually.Is(
            () => eos.Client.FilesystemsAsync(),
            all => all.Rows.Count(fs => IsReady(fs) && added.Contains(fs.Id)) == added.Count,
            "the filesystems are online and swept"
        );
        return [.. added];

        static bool IsReady(FsView fs) => fs.Active == Activity.Online && !fs.Report.Health.IsSweeping;
    }

    /// <summary>Uploads a file and waits until every copy has its final name and record on disk.</summary>
    public async Task<FileRecord> PutAsync(string file, int size = 5000)
    {
        _files[file] = HttpFiles.Bytes(_files.Count + 1, size);
        await eos.Client.PutAsync(PathOf(file), new MemoryStream(_files[file]));
        var record = await RecordAsync(file);
        await Eventually.True(() => record.Content.Locations.All(fs => IsKept(fs, record)), "all copies are kept");
        return record;
    }

    /// <summary>Appends to the file with an in-place update.</summary>
    public async Task AppendAsync(string file)
    {
        byte[] line = [1, 2, 3];
        await using (var opened = await eos.Client.OpenAsync(PathOf(file), Eos.Client.OpenIntent.Update))
        {
            await opened.WriteAsync(line, _files[file].Length);
            await opened.SyncAsync();
        }
        _files[file] = [.. _files[file], .. line];
    }

    public async Task<FileRecord[]> PutManyAsync(int count, int size = 5000)
    {
        var files = new FileRecord[count];
        for (var i = 0; i < count; i++)
            files[i] = await PutAsync($"f{i}", size);
        return files;
    }

    /// <summary>Uploads files in parallel, without checking the disks.</summary>
    public Task FillAsync(int count)
    {
        for (var i = 0; i < count; i++)
            _files[$"f{i}"] = HttpFiles.Bytes(i, 1000);
        return Parallel.ForEachAsync(_files, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (file, _) =>
            await eos.Client.PutAsync(PathOf(file.Key), new MemoryStream(file.Value))
        );
    }

    public string PathOf(string file) => $"{Directory}/{file}";

    public string OnDisk(FsId fs, FileRecord file) => eos.DiskOf(fs).Folder.PathOf(file.Id);

    public bool IsKept(FsId fs, FileRecord file) => ((IDisk)eos.DiskOf(fs)).FindRecord(file.Id) is not null;

    public async Task<FileRecord> RecordAsync(string file) =>
        Assert.IsType<GatewayProtocol.FileInformation>(await eos.Client.InfoAsync(PathOf(file))).File;

    public Task<FileRecord[]> RecordsAsync() => Task.WhenAll(_files.Keys.Select(RecordAsync));

    /// <summary>Corrupts one byte of a copy directly on disk.</summary>
    public void Damage(FsId fs, FileRecord file, int at = 100)
    {
        var bytes = File.ReadAllBytes(OnDisk(fs, file));
        bytes[at] ^= 1;
        File.WriteAllBytes(OnDisk(fs, file), bytes);
    }

    /// <summary>
    /// Waits until every file has all its copies and none is on the given filesystems, then verifies the data.
    /// </summary>
    public async Task WaitForAllCopiesAsync(params FsId[] without)
    {
        await Eventually.Is(
            async () =>
                (await RecordsAsync())
                    .Where(file => !IsWhole(file))
                    .Select(file => $"{file.Id} on {string.Join('+', file.Content.Locations)}")
                    .ToList(),
            lacking => lacking.Count == 0,
            "all files have their copies"
        );
        await VerifyContentsAsync();
        foreach (var (file, bytes) in _files)
        {
            var record = await RecordAsync(file);
            if (record.Content.Layout.IsCoded)
                Assert.Equal(
                    Enumerable.Range(0, record.Content.Layout.Stripes),
                    record.Content.Locations.Select(fs => StripeOn(fs, record)).Order()
                );
            else
                await Eventually.True(
                    () =>
                        record.Content.Locations.All(fs =>
                            bytes.SequenceEqual(DiskInspector.BytesOf(eos.DiskOf(fs).Root, record.Id) ?? [])
                        ),
                    $"all replicas of {file} are right"
                );
        }

        bool IsWhole(FileRecord file) =>
            file.Content.Locations.Length == file.Content.Layout.Stripes
            && file.Content.Locations.All(fs => !without.Contains(fs) && IsKept(fs, file));
    }

    public async Task VerifyContentsAsync()
    {
        foreach (var (file, bytes) in _files)
        {
            var got = new MemoryStream();
            await eos.Client.GetAsync(PathOf(file), got);
            Assert.Equal(bytes, got.ToArray());
        }
    }

    /// <summary>Removes the directory and filesystems, so that nothing unhealthy is left for the next test.</summary>
    public async Task ClearAsync()
    {
        await eos.MustAsync($"rm -r --no-confirmation {Directory}");
        await eos.RemoveAsync(Filesystems);
    }

    private int StripeOn(FsId fs, FileRecord file)
    {
        using var stored = eos.DiskOf(fs).Open(file.Id, file.Open);
        return stored.Record.Stripe!.Value.Index;
    }
}
