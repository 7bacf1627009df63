using System.Text;

namespace Eos.Mount;

/// <summary>The environment variables with which a process was started.</summary>
internal sealed class ProcessEnvironment(uint pid, string[] variables)
{
    public uint Pid => pid;

    /// <summary>Reads the variables of a process. This method may block.</summary>
    public static ProcessEnvironment Read(uint pid)
    {
        try
        {
            return new(pid, Encoding.UTF8.GetString(File.ReadAllBytes($"/proc/{pid}/environ")).Split('\0'));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new(pid, []); // The process has exited or is not visible.
        }
    }

    /// <summary>Returns the value of a variable, or null if it is unset or empty.</summary>
    public string? Find(string name)
    {
        var prefix = $"{name}=";
        var value = Array.Find(variables, one => one.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];
        return value is { Length: > 0 } ? value : null;
    }
}
