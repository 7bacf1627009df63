using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support.Raft;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>A simulated instance with a directory whose small files are stored inline, with two replicas.</summary>
internal sealed class InlineWorld
{
    public const string Folder = "/eos/dev/d";

    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(60);

    private InlineWorld(ulong seed, bool hasPacks, int nodes)
    {
        Servers = new SimServers(
            new SimRandom(seed),
            nodes,
            itemBytes: hasPacks ? Client.UploadPlan.MaxInlineBytes : 0
        );
        Eos.Must(h => new MakeDirectory(h, Folder, false, 0x1ff));
        Set(Folder, "sys.forced.layout", "replica");
        Set(Folder, "sys.forced.nstripes", "2");
        Gateway = new SimGateway(Servers);
    }

    public SimServers Servers { get; }

    public NamespaceInMemory Eos => Servers.Eos;

    public SimGateway Gateway { get; }

    public static void Run(Func<InlineWorld, Task> test, ulong seed = 1, bool hasPacks = true, int nodes = 2)
    {
        var world = new InlineWorld(seed, hasPacks, nodes);
        world.Servers.Loop.Run(async () =>
        {
            await world.PauseAsync(TimeSpan.FromSeconds(2));
            await test(world);
        });
    }

    public void Set(string path, string key, string value)
    {
        Eos.Must(h => new ChangeAttributes(h, path, NoOptions.SetItem(key, value), "", false));
        Eos.ClearPathCache();
    }

    public Task PauseAsync(TimeSpan time) => Servers.Loop.PauseAsync(time);

    /// <summary>Creates the upload of a file that holds a text.</summary>
    public OpenWrite Put(string name, string text, uint uid = 0) =>
        new(Eos.Head(uid), $"{Folder}/{name}", (ulong)text.Length, Overwrite: true, null)
        {
            Source = new() { Bytes = System.Text.Encoding.ASCII.GetBytes(text), Sender = UploadSender.Server },
            Earlier = new() { IsConcurrent = true },
        };

    /// <summary>Creates an empty file as a mount does, and returns the upload of its first data.</summary>
    public async Task<OpenWrite> CreateByMountAsync(string name, string text, uint uid = 0)
    {
        var create = new TouchFile(Eos.Head(uid), $"{Folder}/{name}", Placed: false, Truncate: false)
        {
            NewMode = 0x1a4,
            WantsStatus = true,
            Opens = MountProtocol.Rights.Write,
        };
        var held = Assert.IsType<HoldProtocol.FileHeld>(await Gateway.RunAsync(create));
        var (file, put) = (new FileId(held.Entry.Id), Put(name, text, uid));
        return put with
        {
            Head = put.Head with { Open = new OpenHandle(held.Ticket, file) { IsFirstUpload = true } },
            Replaces = file,
            Metadata = new() { Continues = true },
            Earlier = new(),
        };
    }

    /// <summary>Restarts dead nodes, and waits until the outcome of every upload is known.</summary>
    public async Task RecoverAsync()
    {
        Servers.LossProbability = 0;
        foreach (var node in Servers.Nodes)
        {
            node.Process.Volume.CallsUntilCrash = 0;
            if (node.Process.IsDead)
                node.Restart();
        }
        await PauseAsync(Recovery);
    }

    /// <summary>Returns the text that both replicas of a file hold, or null if the file does not exist.</summary>
    public string? Read(string name) => Servers.Find($"{Folder}/{name}") is { } file ? Read(file) : null;

    public string Read(FileRecord file)
    {
        Assert.Equal(2, file.Content.Locations.Length);
        return Assert.Single(file.Content.Locations.Select(ReadReplica).Distinct());

        string ReadReplica(FsId fs)
        {
            using var stored = Servers[fs].Inspector.Open(file.Id, file.Open);
            var bytes = new byte[stored.Length];
            Assert.Equal(bytes.Length, stored.ReadUnchecked(bytes, 0));
            return System.Text.Encoding.ASCII.GetString(bytes);
        }
    }

    /// <summary>Checks that no upload is pending, and that the disks hold only the replicas of files.</summary>
    public void CheckDisks()
    {
        foreach (var node in Servers.Nodes)
        {
            Assert.Empty(node.Process.Gate.State.Transfers);
            var found = node.Process.Gate.Disk.Survey().ToList();
            Assert.Empty(found.SelectMany(folder => folder.Complete));
            Assert.Equal(
                Eos.FilesOn(node.Id).Order(),
                found.SelectMany(folder => folder.Kept).Select(record => record.File).Order()
            );
        }
    }
}
