using Akka.Configuration;
using Eos.Host;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Setup;

public sealed class SettingRangeTests
{
    [Fact]
    public void A_value_is_accepted_exactly_within_its_bounds() => Seeds.ForAll(500, random =>
        {
            var value = random.Next(-5, 15);
            var min = random.Next(-3, 6);
            int? max = random.Next(2) == 0 ? null : min + random.Next(6);

            var error = Record.Exception(() => Assert.Equal(value, Read($"{value}").Int("key", min, max)));

            var range = max is null ? $"at least {min}" : $"between {min} and {max}";
            var expected = value < min || value > max ? $"my.key must be {range}, but is {value}" : null;
            Assert.Equal(expected, error?.Message);
        });

    [Fact]
    public void Formatted_durations_and_sizes_parse_to_the_same_value() => Seeds.ForAll(200, random =>
        {
            var time = TimeSpan.FromMilliseconds(random.Next(100) * (long)Math.Pow(60, random.Next(5)) * 25);
            var size = (long)random.Next(3000) << random.Next(32);

            Assert.Equal(time, Read(SettingRange.Format(time)).Duration("key"));
            Assert.Equal(size, Read(SettingRange.FormatSize(size)).Bytes("key"));
        });

    [Theory]
    [InlineData("eos.master.move-timeout", "500ms", "at least 1s, but is 500ms")]
    [InlineData("eos.master.leave-timeout", "9s", "between 10ms and 5s, but is 9s")]
    [InlineData("eos.http.block-size", "100", "between 4 KiB and 4 MiB, but is 100 B")]
    [InlineData("eos.traces.ratio", "1.5", "between 0 and 1, but is 1.5")]
    [InlineData("eos.views.offline-after", "1ms", "at least 1s, but is 1ms")]
    [InlineData("eos.backup.interval", "5ms", "at least 1s (or 0s for no schedule), but is 5ms")]
    [InlineData("eos.backup.interval", "daily", "a duration such as 500ms, 10s or 2h, but is 'daily'")]
    [InlineData("eos.http.enable-ssl", "maybe", "on or off, but is 'maybe'")]
    public void An_error_gives_the_key_the_rule_and_the_value(string key, string value, string rule) =>
        Assert.Equal(
            $"{key} must be {rule}",
            Assert.Single(SettingsCheck.FindValueErrors(ConfigurationFactory.ParseString($"{key} = {value}"), null))
        );

    private static Settings Read(string value) => new(ConfigurationFactory.ParseString($"my.key = {value}"), "my");
}
