using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

/// <summary>A user's S3 bucket in an in-memory namespace, accessed as the S3 endpoint would.</summary>
internal sealed class BucketInMemory
{
    public const string Path = "/eos/dev/b";

    /// <summary>The link that makes the directory a bucket.</summary>
    public const string Link = "/eos/dev/s3/b";
    public const uint Owner = 7;

    private int _uploads;
    private DirectoryId? _id;

    public BucketInMemory()
    {
        Eos.Must(h => new MakeDirectory(h, Path, Parents: true, Mode: 0x1ed));
        Eos.Must(h => new ChangeOwner(h, Path, $"{Owner}", $"{Owner}", false));
        Eos.Must(h => new MakeDirectory(h, "/eos/dev/s3", false, 0x1ff));
        Eos.Must(h => new MakeLink(h, Link, Path, false));
    }

    public NamespaceInMemory Eos { get; } = new();

    public BucketVersioning Versioning { get; set; }

    public DirectoryRecord Record => Assert.IsType<DirectoryInformation>(Eos.Do(h => new Inform(h, Path))).Directory;

    /// <summary>Makes any directory a bucket with versioning.</summary>
    public static void MakeVersioned(NamespaceInMemory eos, string path)
    {
        eos.Must(h => new MakeDirectory(h, "/eos/dev/s3", true, 0x1ff));
        eos.Must(h => new MakeLink(h, Link, path, true));
        var root = new VirtualIdentity(Caller.Root, "root", "localhost", Proof.AccessKey);
        var enabled = NoOptions.Add(ObjectAttributes.Versioning, "Enabled");
        var request = new ChangeAttributes(eos.Head(), path, enabled, "", false);
        Assert.IsType<Done>(eos.Do(new OwnershipOperation(request, root, eos.Facts).RunAsync));
        eos.ClearPathCache();
    }

    public KeyAddress At(string key) => new(Path, _id ??= Record.Id, key);

    /// <summary>Changes a bucket setting, as the owner would through S3.</summary>
    public void Configure(string key, string value)
    {
        var owner = new VirtualIdentity(new Caller(Owner, Owner), "owner", "localhost", Proof.AccessKey);
        var request = new ChangeAttributes(Eos.Head(Owner), Path, NoOptions.Add(key, value), "", false);
        Assert.IsType<Done>(Eos.Do(new OwnershipOperation(request, owner, Eos.Facts).RunAsync));
    }

    /// <summary>Applies the lifecycle rules, as the LRU service does.</summary>
    /// <returns>The error that the service would report, or null.</returns>
    public Refusal? Expire()
    {
        var walked = new WalkedDirectory(EosPath.ParseUnchecked(Path), Record, Record.Attributes, false);
        var job = new BucketExpiryJob(walked, new JobStart(Eos.Head(), Eos.Facts, JobOptions.OfCommand));
        return JobResult.Of(Eos.Do(job.RunAsync)).Failure;
    }

    /// <summary>Stores an object. Tests use the size to distinguish objects.</summary>
    public IFinal TryPut(string key, ulong size, params (string Key, string Value)[] attributes)
    {
        var prepared = Eos.Do(h => new PrepareKey(h, At(key)), Owner);
        if (prepared is not KeyFound folder)
            return prepared;
        var source = $"{ObjectNames.Unpublished}{++_uploads}";
        Eos.Put($"{folder.Path}/{source}", Owner, size);
        var given = attributes.ToImmutableSortedDictionary(one => one.Key, one => one.Value, StringComparer.Ordinal);
        return Change(key, new KeyChange(KeyAction.Publish, Versioning) { Source = source, Attributes = given });
    }

    public void Put(string key, ulong size = 1, params (string Key, string Value)[] attributes) =>
        Assert.IsType<KeyFound>(TryPut(key, size, attributes));

    public IFinal Change(string key, KeyChange change, uint uid = Owner) =>
        Eos.Do(h => new ChangeKey(h, At(key), change), uid);

    public IFinal Remove(string key, string version = "") =>
        Change(key, new KeyChange(KeyAction.Remove, Versioning) { Version = version });

    public FileRecord? Find(string key, string version = "") =>
        Assert.IsType<KeyFound>(Eos.Do(h => new FindKey(h, At(key), version), Owner)).File;

    public KeyListing Page(string prefix, string delimiter, KeyRange range, uint uid = Owner) =>
        Assert.IsType<KeyListing>(Eos.Do(h => new ListKeys(h, At(prefix), delimiter, range), uid));

    public List<KeyRow> List(
        string prefix = "",
        string delimiter = "",
        string from = "",
        int page = 1000,
        bool versions = false
    )
    {
        var rows = new List<KeyRow>();
        for (KeyRange? range = new(from, "", page, versions); range is not null; )
        {
            var listing = Page(prefix, delimiter, range with { Limit = page });
            rows.AddRange(listing.Rows);
            range = listing.Next;
        }

        return rows;
    }
}
