using System.Text;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>Reads and writes the small state files of a local instance.</summary>
internal static class TextFile
{
    /// <summary>Returns a file's text, or null if the file is missing, empty or unreadable.</summary>
    public static string? Read(string path)
    {
        try
        {
            return File.Exists(path) && File.ReadAllText(path).TrimEnd('\n') is { Length: > 0 } text ? text : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public static void Write(string path, string text) =>
        StableStorage.WriteFile(path, Encoding.UTF8.GetBytes(text + "\n"));
}
