namespace Eos.Tests.Support;

/// <summary>A test that is skipped unless redis-cli and redis-benchmark are installed.</summary>
public sealed class RedisToolsFactAttribute : FactAttribute
{
    public RedisToolsFactAttribute() => Skip = RedisTools.Missing;
}

/// <summary>Runs the standard Redis command line tools.</summary>
internal static class RedisTools
{
    /// <summary>The reason to skip tests that need the Redis tools, or null if they are installed.</summary>
    public static string? Missing =>
        Child.Missing(
            "needs redis-cli and redis-benchmark (Debian package redis-tools)",
            "redis-cli",
            "redis-benchmark"
        );

    /// <summary>Runs redis-cli and returns its output without trailing newlines.</summary>
    public static async Task<string> CliAsync(int port, params string[] args)
    {
        var outcome = await Child.RunAsync("redis-cli", ["-p", $"{port}", .. args]);
        return (outcome.Output + outcome.Error).TrimEnd('\n');
    }
}
