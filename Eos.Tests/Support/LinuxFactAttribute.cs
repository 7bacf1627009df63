namespace Eos.Tests.Support;

/// <summary>A test that is skipped on operating systems other than Linux.</summary>
public sealed class LinuxFactAttribute : FactAttribute
{
    public LinuxFactAttribute() => Skip = OperatingSystem.IsLinux() ? null : "not supported here: needs Linux";
}
