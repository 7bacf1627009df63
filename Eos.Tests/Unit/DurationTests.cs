using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Tests.Unit;

public class DurationTests
{
    [Theory]
    [InlineData("7s", 7_000)]
    [InlineData("7ms", 7)]
    [InlineData("7 s", 7_000)]
    [InlineData("1.5s", 1_500)]
    [InlineData("7millis", 7)]
    [InlineData("2minutes", 120_000)]
    [InlineData("3000000000ms", 3_000_000_000)]
    [InlineData("7", 7)]
    public void Durations_are_parsed_in_every_HOCON_format(string text, long milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), Read(text));

    [Theory]
    [InlineData("s")]
    [InlineData("-7s")]
    [InlineData("7xs")]
    public void An_invalid_duration_is_rejected_with_an_error_that_names_the_key(string text) =>
        Assert.Contains("my.wait", Assert.Throws<ConfigurationException>(() => Read(text)).Message);

    private static TimeSpan Read(string text) =>
        new Settings(ConfigurationFactory.ParseString($"my.wait = {text}"), "my").Duration("wait");
}
