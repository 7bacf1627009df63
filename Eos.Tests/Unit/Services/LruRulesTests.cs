using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests which files the LRU attributes match. A rule that cannot be parsed matches no file.</summary>
public sealed class LruRulesTests
{
    [Theory]
    [InlineData("log.*:1h", "log1", true)]
    [InlineData("log.*:1h", "mylog1", false)]
    [InlineData("a|b:1h", "ab", false)]
    [InlineData("log:1h", "log\n", false)]
    [InlineData("*:1d", "any", false)]
    [InlineData("*:119min", "any", true)]
    [InlineData("x:1s,*:1s:>1k", "any", true)]
    [InlineData("*:1s:<2kB", "any", false)]
    [InlineData("*:1s,*.tmp:1s", "any", false)]
    [InlineData("*:10m", "any", false)]
    [InlineData("x)|(.*:1s", "any", false)]
    [InlineData("[[:alpha:]]*:1s", "any", false)]
    public void Expiry_rules_match_files_by_name_age_and_size(string rules, string name, bool expires)
    {
        var content = new Content(2000, Checksum.None, default, []);
        var file = new FileRecord(
            new FileId(1),
            default,
            default,
            0,
            Times.At(Instant.Epoch),
            content,
            ImmutableSortedDictionary<string, string>.Empty
        );
        var policy = LruRules.Parse(new Dictionary<string, string> { ["sys.lru.expire.match"] = rules });

        Assert.Equal(
            expires,
            policy.Expiries.Any(rule => rule.Matches(new FileEntry(name, file), Instant.Epoch + TimeSpan.FromHours(2)))
        );
    }
}
