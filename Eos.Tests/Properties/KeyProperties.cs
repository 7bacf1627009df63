using Eos.Api;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

/// <summary>Compares a bucket with a sorted list of versions, for S3 keys that are not valid paths.</summary>
public sealed class KeyProperties
{
    private static readonly string[] Parts =
    [
        "a",
        "a.b",
        "a-",
        "a0",
        "ab",
        "",
        ".",
        "..",
        ".sys.k#.a",
        ".sys",
        "!",
        "\uFF5E",
        "\U0001F600",
    ];

    private readonly BucketInMemory _bucket = new();

    /// <summary>The versions of each key, newest first. A delete marker has size 0.</summary>
    private readonly SortedDictionary<string, List<(string Id, ulong Size)>> _model = new(NameOrder.Instance);

    public static TheoryData<int> SeedRows => [.. Seeds.Range(12)];

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void A_bucket_lists_and_finds_what_was_stored_and_is_empty_after_all_versions_are_deleted(int seed)
    {
        var chance = new Random(seed);
        var keys = Enumerable.Range(0, 25).Select(_ => KeyOf(chance)).ToList();
        _bucket.Eos.Loses = () => seed % 2 == 0 && chance.Next(10) == 0;
        for (var step = 1; step <= 150; step++)
        {
            if (step % 30 == 0 && seed % 3 != 0)
                _bucket.Versioning = chance.Next(3) == 0 ? BucketVersioning.Suspended : BucketVersioning.Enabled;
            _bucket.Eos.AddFilesystem(1); // Refresh the report, because lost replies advance the clock.
            Change(keys[chance.Next(keys.Count)], (ulong)step, chance);
            var some = keys[chance.Next(keys.Count)];
            var current = _model.GetValueOrDefault(some) is [var latest, ..] ? latest.Size : default(ulong?);
            Assert.Equal(current, _bucket.Find(some)?.Content.Size);
            CompareListing(chance, Beginning(some, chance), Beginning(keys[chance.Next(keys.Count)], chance));
        }

        foreach (var row in _bucket.List(versions: true))
            Assert.IsType<KeyProtocol.KeyFound>(_bucket.Remove(row.Key, row.File!.VersionId()));
        Assert.Empty(_bucket.Eos.Ls(BucketInMemory.Path));
        _bucket.Eos.Settle();
        _bucket.Eos.Do(h => new CheckNamespace(h));
        Assert.Empty(_bucket.Eos.FilesOn(new(1)));
        // No filesystem responds to delete commands in this test.
        Assert.All(_bucket.Eos.Parts.SelectMany(part => part.Faults), fault =>
            Assert.StartsWith("filesystem 1: has 0", fault.Text)
        );
    }

    private static string KeyOf(Random chance) =>
        string.Join('/', chance.GetItems(Parts[..(chance.Next(2) == 0 ? 4 : Parts.Length)], chance.Next(1, 4)))
            is { Length: > 0 } key
            ? key
            : "/";

    private static string Beginning(string key, Random chance) =>
        chance.Next(3) == 0 ? "" : string.Concat(key.EnumerateRunes().Take(chance.Next(key.Length + 1)));

    private void Change(string key, ulong size, Random chance)
    {
        var versions = _model.TryGetValue(key, out var known) ? known : _model[key] = [];
        var kind = chance.Next(5);
        if (kind == 0 && versions.Count > 0)
        {
            var gone = versions[chance.Next(versions.Count)];
            Assert.IsType<KeyProtocol.KeyFound>(_bucket.Remove(key, gone.Id));
            versions.Remove(gone);
            return;
        }

        if (kind == 1)
            Assert.IsType<KeyProtocol.KeyFound>(_bucket.Remove(key));
        else
            _bucket.Put(key, size);
        var isVersion = _bucket.Versioning == BucketVersioning.Enabled;
        if (!isVersion)
            versions.RemoveAll(version => version.Id == ObjectAttributes.NullVersion);
        if (kind != 1 || _bucket.Versioning != BucketVersioning.Off)
            versions.Insert(
                0,
                (
                    isVersion ? ObjectAttributes.IdOf(_bucket.Find(key)!.Id) : ObjectAttributes.NullVersion,
                    kind == 1 ? 0 : size
                )
            );
    }

    private void CompareListing(Random chance, string prefix, string from)
    {
        var delimiter = chance.GetItems(["", "/", "/", "a", "."], 1)[0];
        var withVersions = chance.Next(2) == 0;
        var expected =
            from key in _model
            where
                key.Key.StartsWith(prefix, StringComparison.Ordinal) && NameOrder.Instance.Compare(key.Key, @from) >= 0
            from version in key.Value.Index()
            where withVersions || version is { Index: 0, Item.Size: > 0 }
            let at = delimiter.Length == 0 ? -1 : key.Key.IndexOf(delimiter, prefix.Length, StringComparison.Ordinal)
            select at >= 0
                ? key.Key[..(at + 1)]
                : $"{key.Key} {version.Item.Id} {version.Item.Size} {version.Index == 0}";

        var rows = _bucket.List(prefix, delimiter, from, chance.Next(1, 6), withVersions);

        Assert.Equal(
            expected.Distinct(),
            rows.Select(row =>
                row.File is { } file ? $"{row.Key} {file.VersionId()} {file.Content.Size} {row.IsLatest}" : row.Key
            )
        );
    }
}
