namespace Eos.Cli.Render;

/// <summary>Attributes as `-j attr` prints them: one object for each, nested at the dots of its key.</summary>
internal static class AttributesJson
{
    /// <summary>Dots beyond this depth stay in the last name: readers of JSON limit the depth.</summary>
    private const int MaxLevels = 32;

    /// <summary>`{"attr":{"get":[{"user":{"run":"7"}}]},"errormsg":"","retc":"0"}`.</summary>
    public static string Write(string verb, IEnumerable<KeyValuePair<string, string>> attributes, string? path) =>
        Pairs.JsonText(json =>
        {
            json.WriteStartObject();
            json.WriteStartObject("attr");
            json.WriteStartArray(verb);
            foreach (var (key, value) in attributes)
            {
                var names = key.Split('.', MaxLevels);
                foreach (var name in names)
                {
                    json.WriteStartObject();
                    json.WritePropertyName(name);
                }
                json.WriteStringValue(value);
                for (var level = 0; level < names.Length; level++)
                    json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteEndObject();
            if (path is not null)
                json.WriteString("path", path);
            json.WriteString("errormsg", "");
            json.WriteString("retc", "0");
            json.WriteEndObject();
        });
}
