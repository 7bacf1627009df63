namespace Eos.Tests.Support;

/// <summary>
/// A test that needs redis-cli and redis-benchmark: skipped without them.
/// </summary>
public sealed class RedisToolsFactAttribute : FactAttribute
{
    public RedisToolsFactAttribute() => Skip = RedisTools.Missing;
}

/// <summary>Redis' own programs, as users have them.</summary>
internal static class RedisTools
{
    /// <summary>Why they cannot be used; null if they can, or must.</summary>
    public static string? Missing =>
        Child.Missing(
            "needs redis-cli and redis-benchmark (Debian package redis-tools)",
            "redis-cli",
            "redis-benchmark"
        );

    /// <summary>What redis-cli prints, without the end of the last line.</summary>
    public static async Task<string> CliAsync(int port, params string[] args)
    {
        var outcome = await Child.RunAsync("redis-cli", ["-p", $"{port}", .. args]);
        return (outcome.Output + outcome.Error).TrimEnd('\n');
    }
}
