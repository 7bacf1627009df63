using System.Collections.Immutable;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Unit.Kv;

/// <summary>Tests how the metadata store returns the changes of its configuration.</summary>
public sealed class ConfigurationDeltaTests
{
    private const string Token = SystemConfiguration.TokenPrefix + "1/token:a";

    private static readonly ImmutableSortedDictionary<string, string> NoRows = ConfigurationTable.Empty.Rows;

    private KvBench _kv = new();

    public ConfigurationDeltaTests() => Reset(Levels.ConfigurationDeltasFormat);

    [Theory]
    [InlineData(100)]
    [InlineData(1_000)]
    public void A_reader_gets_only_the_changed_rows_under_its_prefixes(int size)
    {
        var known = Set([.. Enumerable.Range(0, size).Select(n => ($"a/{n}", (string?)"old"))]);
        Set(("a/1", "first"), ("b/1", "other"));
        var version = Set(("a/1", "second"), ("a/2", null));

        var read = _kv.Ask<ConfigurationRead>(ReadConfiguration.Since(known, "a/", "c/"));

        Assert.Equal((version, true), (read.Version, read.Values is null));
        Assert.Equal(["a/1=second", "a/2="], read.Changes.Select(row => $"{row.Key}={row.Value}"));
        Assert.Null(read.Changes["a/2"]);
        Assert.Equal(size - 1, _kv.Ask<ConfigurationRead>(new ReadConfiguration("a/", known)).Values!.Count);
    }

    [Fact]
    public void A_reader_that_has_missed_too_many_changes_gets_all_rows()
    {
        var known = Set(("a/revoked", "valid"), ("a/kept", "valid"));
        Set(("a/revoked", null));
        for (var i = 0; i < SystemConfiguration.KeptVersions; i++)
            Set(("b", $"{i}"));

        Assert.Equal(["a/kept"], _kv.Ask<ConfigurationRead>(ReadConfiguration.Since(known, "a/")).Values!.Keys);
        Assert.Null(_kv.Ask<ConfigurationRead>(ReadConfiguration.Since(known + 1, "a/")).Values);
    }

    [Fact]
    public void A_reader_that_is_ahead_of_a_restored_store_gets_all_rows()
    {
        var version = Set(("a/1", "restored"));

        Assert.Single(_kv.Ask<ConfigurationRead>(ReadConfiguration.Since(version + 5, "a/")).Values!);
    }

    [Theory]
    [InlineData(Token)]
    [InlineData(SystemConfiguration.SyncDevicePrefix + "1/:a")]
    public void Rows_of_tokens_and_sync_clients_do_not_fail_a_conditional_write(string key)
    {
        var version = Set(("user", "enabled"));
        Set((key, "issued"));

        _kv.Give<ConfigurationSet>(new SetConfiguration(version, Revision.None.Rows.Add("user", "disabled"), null));

        Assert.Single(_kv.Ask<ConfigurationRead>(new ReadConfiguration(key, null)).Values!);
        Assert.Equal(version + 2, Set());
    }

    [Fact]
    public void Format_7_counts_versions_as_the_earlier_release_and_stores_no_changes()
    {
        Reset(7);
        var known = Set(("a/1", "old"));

        Assert.Equal(known + 1, Set((Token, "issued")));
        Assert.NotNull(_kv.Ask<ConfigurationRead>(ReadConfiguration.Since(known, "a/")).Values);
    }

    [Fact]
    public void A_paged_read_ends_with_one_version_although_rows_change_before_every_page() =>
        Seeds.ForAll(50, random =>
        {
            Reset(Levels.ConfigurationDeltasFormat);
            var (version, copy) = (default(ulong?), NoRows);
            for (var round = 0; round < 10; round++)
            {
                for (var i = random.Next(40); i > 0; i--)
                    Change();
                IAnswer? answer = null;
                new PagedConfigurationReader(ReadConfiguration.Since(version, "c/", "a/"), Ask, last =>
                    answer = last
                ).Begin();

                var read = Assert.IsType<ConfigurationRead>(answer);
                (version, copy) = (read.Version, read.ApplyTo(copy));
                var all = _kv.Ask<ConfigurationRead>(new ReadConfiguration("", null));
                Assert.Equal(all.Version, version);
                Assert.Equal(all.Values!.Where(row => row.Key[0] is 'a' or 'c').ToList(), copy.ToList());
            }

            void Change() =>
                Set(($"{"abc"[random.Next(3)]}/{random.Next(20)}", random.Next(4) == 0 ? null : $"{random.Next(100)}"));

            // A page has about 13 of up to 40 rows, which is enough for the changes during a read.
            void Ask(ReadConfiguration page, Action<IAnswer> take)
            {
                Change();
                take(_kv.Ask<ConfigurationRead>(page with { MaxBytes = 200 }));
            }
        });

    private void Reset(int format)
    {
        _kv = new();
        Set((SystemConfiguration.FormatKey, $"{format}"));
    }

    private ulong Set(params (string Key, string? Value)[] rows) =>
        _kv.Give<ConfigurationSet>(
            new SetConfiguration(
                null,
                rows.ToImmutableSortedDictionary(row => row.Key, row => row.Value, StringComparer.Ordinal),
                null
            )
        ).Version;
}
