namespace Eos.Tests.Support;

/// <summary>A test that is skipped unless curl is installed.</summary>
public sealed class CurlFactAttribute : FactAttribute
{
    public CurlFactAttribute() => Skip = Curl.Missing;
}

/// <summary>A theory that is skipped unless curl is installed.</summary>
public sealed class CurlTheoryAttribute : TheoryAttribute
{
    public CurlTheoryAttribute() => Skip = Curl.Missing;
}

internal static class Curl
{
    /// <summary>The reason to skip tests that need curl, or null if curl is installed.</summary>
    public static string? Missing => Child.Missing("needs curl", "curl");
}
