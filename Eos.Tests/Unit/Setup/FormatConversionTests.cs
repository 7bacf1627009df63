using Eos.Host;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests which nodes the conversion of an older format waits for.</summary>
public sealed class FormatConversionTests
{
    [Theory]
    [InlineData("a", "a", "a", "")] // The session is that of an earlier run.
    [InlineData("a b c", "", "a b", "")]
    [InlineData("a b c", "", "a observer", "b c")]
    [InlineData("a b c d", "", "a b", "c d")]
    [InlineData("a b c", "b c", "a b", "c")] // The third voter may run behind a broken link.
    [InlineData("a b c", "gateway", "a b c", "gateway")]
    public void The_conversion_waits_for_a_majority_of_voters_and_for_the_sessions_of_silent_nodes(
        string voters,
        string sessions,
        string upgraded,
        string awaited
    ) => Assert.Equal(Split(awaited), FormatConversion.FindAwaited(Split(voters), Split(sessions), Split(upgraded)));

    private static List<string> Split(string names) => [.. names.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
}
