using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Tests snapshots of files that grow. A string stands for the replicas of each file.</summary>
public class GrowingFileTests
{
    private const string Top = "/eos/dev/t",
        Log = $"{Top}/d/log";

    private readonly NamespaceInMemory _eos = new();
    private readonly SnapshotsInMemory _tree;
    private readonly Dictionary<FileId, string> _data = [];
    private int _copies;

    public GrowingFileTests()
    {
        _eos.Must(head => new MakeDirectory(head, $"{Top}/d", true, null));
        _tree = new SnapshotsInMemory(_eos, Top).Enable();
        Put(Log, "a");
    }

    [Fact]
    public void Snapshots_keep_their_bytes_through_appends_overwrites_aborts_and_removals() =>
        Seeds.ForAll(4, random => new GrowingFileTests().CompareWithModel(random));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void One_preserved_file_serves_all_lengths(bool removes)
    {
        for (var i = 0; i < 3; i++)
        {
            _tree.Create($"s{i}");
            Assert.True(Write(Open(Log, 1 + i), 1 + i, $"{i}"));
        }

        Assert.Single(_tree.StoredFiles);
        if (removes)
            _eos.Must(head => new RemoveFile(head, Log));
        else
            Assert.True(Write(Open(Log, 0), 0, "x"));
        _tree.Clean();

        Assert.Equal(removes ? 1 : 2, _tree.StoredFiles.Count());
        Assert.Equal(["a", "a0", "a01"], Enumerable.Range(0, 3).Select(i => Read($"{Top}/.snap/s{i}/d/log")));
    }

    [Fact]
    public void A_copy_is_freed_while_the_replicas_of_its_original_await_deletion()
    {
        _tree.Create("s");
        Assert.True(Write(Open(Log, 0), 0, "x"));
        _eos.Must(head => new RemoveFile(head, Log));
        _tree.Clean();

        _tree.Remove("s");
        _tree.Clean();

        Assert.Empty(_tree.StoredFiles);
    }

    [Fact]
    public void An_append_commits_although_a_snapshot_was_created_since_its_open()
    {
        var opened = Open(Log, 1);
        _tree.Create("s");

        Assert.True(Write(opened, 1, "b"));
        Assert.Equal(("a", "ab", 0), (Read($"{Top}/.snap/s/d/log"), Read(Log), _copies));
    }

    [Fact]
    public void A_copy_goes_to_the_disks_of_the_file_even_if_the_layout_needs_more()
    {
        _eos.Do(head => new ChangeLayout(head, Log, 2, null, null));
        Assert.Equal(
            2,
            Assert.IsType<FileInformation>(_eos.Do(head => new Inform(head, Log))).File.Content.Layout.Stripes
        );
        _tree.Create("s");

        Assert.True(Write(Open(Log, 0), 0, "x"));
        Assert.Equal("a", Read($"{Top}/.snap/s/d/log"));
    }

    [Fact]
    public void Only_a_data_server_can_exchange_the_capability_of_a_prefix_for_that_of_the_file()
    {
        _tree.Create("s");
        Write(Open(Log, 1), 1, "b");
        var read = Assert.IsType<Redirect>(_eos.Do(head => new OpenRead(head, $"{Top}/.snap/s/d/log")));
        var request = new Api.HandleProtocol.Reopen(_eos.Head(), read.Capability, read.File, null, null);
        var ofClient = request.Head with { Claim = request.Head.Claim with { Door = "https" } };
        var keys = new CapabilityKeys(NamespaceInMemory.Key, null);

        Assert.Null(HandleHolder.Identify(request, keys).Refusal);
        Assert.Equal(Errno.NotPermitted, HandleHolder.Identify(request with { Head = ofClient }, keys).Refusal?.Why);
    }

    private void CompareWithModel(Random random)
    {
        var (path, live) = (Log, "a");
        var model = new Dictionary<string, (string Path, string Data)>();
        for (var step = 0; step < 120; step++)
        {
            var text = $"{step},";
            var choice = random.Next(10);
            if (choice == 0)
                Put(path, live = text);
            else if (choice == 1)
            {
                var other = path == Log ? $"{Top}/moved" : Log;
                _eos.Must(head => new Rename(head, path, other, false));
                path = other;
            }
            else
            {
                var (offset, copies) = (choice < 7 ? live.Length : random.Next(live.Length), _copies);
                var opened = Open(path, offset);
                Assert.True(offset < live.Length || _copies == copies, "an append has made a copy");
                ChangeSnapshots($"during{step}");
                if (random.Next(2) == 0 && Write(opened, offset, text))
                    live = live[..offset] + text;
            }

            ChangeSnapshots($"after{step}");
            Assert.All(model.Values, shown => Assert.Equal(shown.Data, Read(shown.Path)));
        }

        Assert.Empty(_eos.Do(context => new TreeSnapshotCheck(_eos.Facts, context).FindLostAsync([])).Lost);
        model.Keys.ToList().ForEach(_tree.Remove);
        _eos.Must(head => new RemoveFile(head, path));
        _tree.Clean();
        Assert.Empty(_tree.StoredFiles);

        void ChangeSnapshots(string name)
        {
            if (random.Next(4) > 0)
                return;

            _tree.Create(name);
            model[name] = ($"{Top}/.snap/{name}{path[Top.Length..]}", live);
            while (model.Count > random.Next(8))
            {
                var old = model.Keys.ElementAt(random.Next(model.Count));
                _tree.Remove(old);
                model.Remove(old);
            }

            _tree.Clean();
        }
    }

    private void Put(string path, string text)
    {
        _eos.Put(path, size: (ulong)text.Length);
        _data[Assert.IsType<FileInformation>(_eos.Do(head => new Inform(head, path))).File.Id] = text;
    }

    private Redirect Open(string path, int offset)
    {
        var opened = Assert.IsType<Redirect>(
            _eos.Do(head => new OpenUpdate(head, path) { FirstOffset = (ulong)offset })
        );
        foreach (var copy in _eos.Ordered.OfType<ReplicaOrder>())
        {
            _data[copy.File] = _data[opened.File];
            _copies++;
        }

        _eos.Ordered.Clear();
        return opened;
    }

    /// <summary>Replaces everything from the offset on. Returns false if the directory rejects the commit.</summary>
    private bool Write(Redirect opened, int offset, string text)
    {
        if (!_tree.CommitUpdate(opened, (ulong)(offset + text.Length)))
            return false;
        _data[opened.File] = _data[opened.File][..offset] + text;
        return true;
    }

    private string Read(string path)
    {
        var read = SignedCapability.Peek(
            Assert.IsType<Redirect>(_eos.Do(head => new OpenRead(head, path))).Capability
        )!;
        Assert.Contains(read.File, _tree.StoredFiles);
        return read.Snapshot is { IsPrefix: true } ? _data[read.File][..(int)read.Content.Size!] : _data[read.File];
    }
}
