using System.Text.RegularExpressions;
using Akka.Configuration;
using Eos.Client;
using Eos.Host;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using Eos.Views;

namespace Eos.Tests.Architecture;

public class SettingsTests
{
    private readonly List<string> _reads = [];

    [Fact]
    public void Every_key_is_read_and_every_setting_that_is_read_has_a_key()
    {
        Assert.Empty(SettingsCheck.FindValueErrors(Config.Empty, _reads));
        string[] readAtStart = ["eos.instance", "eos.namespace.shards", "eos.namespace.role"];
        var keys = Keys().Select(k => k.Key).Except(readAtStart).Order(StringComparer.Ordinal).ToList();
        Assert.Equal(keys, keys.Where(_reads.Contains).ToList());
        Assert.Empty(_reads.Except(Keys().Select(k => k.Key)));
    }

    /// <summary>Never remove a line from released-keys.txt: an unknown key prevents a node from starting.</summary>
    [Fact]
    public void Every_released_key_is_still_recognized() =>
        Assert.Empty(
            File.ReadAllLines(RepositoryFile.Path("Eos.Tests/Golden/released-keys.txt"))
                .Where(key => !RemovedSettings.Contains(key))
                .Select(RenamedSettings.CurrentName)
                .Except(Keys().Select(k => k.Key))
        );

    [Fact]
    public void Every_key_has_a_comment() => Assert.Empty(Keys().Where(k => !k.HasComment).Select(k => k.Key));

    [Fact]
    public void An_invalid_or_out_of_range_setting_is_rejected_with_its_name()
    {
        var wrong = ConfigurationFactory.ParseString(
            "eos { views.offline-after = 1ms, namespace.file-mode = 9, gateway.replicas = 0, client.first-retry = "
                + "soon }"
        );
        Assert.ThrowsAny<ArgumentException>(() => ViewSettings.From(new Settings(wrong, "eos.views")));
        Assert.Contains(
            "file-mode",
            Assert
                .Throws<ConfigurationException>(() => DirectorySettings.From(new Settings(wrong, "eos.namespace")))
                .Message
        );
        Assert.Contains(
            "replicas",
            Assert
                .ThrowsAny<ArgumentException>(() =>
                    GatewaySettings.From(new Settings(wrong, "eos.gateway"), "x", default)
                )
                .Message
        );
        Assert.Contains(
            "first-retry",
            Assert.Throws<ConfigurationException>(() => ClientSettings.From(new Settings(wrong, "eos.client"))).Message
        );
        Assert.Contains(
            "no-such-key",
            Assert.Throws<ConfigurationException>(() => new Settings(wrong, "eos.client").Int("no-such-key")).Message
        );
    }

    [Fact]
    public void Values_just_outside_a_documented_range_are_rejected()
    {
        const string Bound = @"(\d+)(ms|s|m|h|d| [KMGT]iB)?";
        var lines = File.ReadAllLines(RepositoryFile.Path("hocon/eos.reference.conf"));
        var keyLines = Enumerable.Range(0, lines.Length).Where(i => Regex.IsMatch(lines[i], @"^ *[\w-]+ = "));
        var outside = new List<(string Key, string Value)>();
        foreach (var (line, (key, _)) in keyLines.Zip(Keys()))
        {
            var range = Regex.Match(lines[line - 1], $@"(?:Minimum|Range): {Bound}(?: to {Bound})?\.$").Groups;
            if (range[1] is { Success: true, Value: not "0" })
                outside.Add((key, $"{long.Parse(range[1].Value) - 1}{range[2]}"));
            if (range[3].Success)
                outside.Add((key, $"{long.Parse(range[3].Value) + 1}{range[4]}"));
        }

        var accepted = outside.Where(setting =>
            !SettingsCheck
                .FindValueErrors(ConfigurationFactory.ParseString($"{setting.Key} = {setting.Value}"), null)
                .Any(error => error.Contains($"{setting.Key} must be", StringComparison.Ordinal))
        );
        Assert.True(outside.Count > 100);
        Assert.Empty(accepted);
    }

    /// <summary>Returns the keys of the reference configuration, and whether each has a comment above it.</summary>
    private static List<(string Key, bool HasComment)> Keys()
    {
        var path = new Stack<string>();
        var keys = new List<(string, bool)>();
        var commented = false;
        foreach (var raw in File.ReadAllLines(RepositoryFile.Path("hocon/eos.reference.conf")))
        {
            var line = raw.Trim();
            if (line.StartsWith('#'))
                commented = true;
            else if (line.Length == 0)
                commented = false;
            else if (Regex.Match(line, @"^([\w.-]+) \{$") is { Success: true } block)
                path.Push(block.Groups[1].Value);
            else if (line == "}")
                path.Pop();
            else if (Regex.Match(line, @"^([\w-]+) = ") is { Success: true } key)
                keys.Add((string.Join('.', path.Reverse().Append(key.Groups[1].Value)), commented));
        }
        return keys;
    }
}
